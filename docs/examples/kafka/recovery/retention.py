"""Predicts what a topic's settings would delete.

A broker applies the settings until it stops. So if its folder has messages that they would have deleted by then, the
topic probably had other settings.
"""

import time
from itertools import takewhile
from typing import Dict, Iterable, List, NamedTuple, Optional

from .cli import format_time
from .listings import Partitions, Replica, Segment
from .settings import INTERNAL_TOPICS, Settings

MINUTE_MS = 60_000


class Policy(NamedTuple):
    """The settings that one broker applies to a topic."""

    cleanup: List[str]
    retention_ms: int
    retention_bytes: int
    compaction_lag_ms: int
    dirty_ratio: float
    # How long the broker can take to delete a segment
    delay_ms: int

    def describe(self) -> str:
        limits = f", retention.ms={self.retention_ms}, retention.bytes={self.retention_bytes}"
        return f"cleanup.policy={','.join(self.cleanup)}" + (limits if "delete" in self.cleanup else "")


class Forecast(NamedTuple):
    summary: str
    # Why the topic should stay on hold
    objection: Optional[str]


def find_default_retention(broker: Settings) -> int:
    if "log.retention.ms" in broker:
        return int(broker["log.retention.ms"])
    minutes = broker.get("log.retention.minutes") or int(broker["log.retention.hours"]) * 60
    return max(int(minutes) * MINUTE_MS, -1)


def resolve_policy(topic: Settings, broker: Settings) -> Policy:
    return Policy(
        cleanup=topic.get("cleanup.policy", broker["log.cleanup.policy"]).replace(" ", "").split(","),
        retention_ms=int(topic.get("retention.ms", find_default_retention(broker))),
        retention_bytes=int(topic.get("retention.bytes", broker["log.retention.bytes"])),
        compaction_lag_ms=int(topic.get("min.compaction.lag.ms", broker["log.cleaner.min.compaction.lag.ms"])),
        dirty_ratio=float(topic.get("min.cleanable.dirty.ratio", broker["log.cleaner.min.cleanable.ratio"])),
        delay_ms=2 * int(broker["log.retention.check.interval.ms"]) + MINUTE_MS,
    )


def count_bytes(segments: Iterable[Segment]) -> int:
    return sum(segment.size for segment in segments)


def find_expired(segments: List[Segment], policy: Policy, at_ms: int) -> List[Segment]:
    if policy.retention_ms < 0:
        return []
    return list(takewhile(lambda segment: at_ms - segment.newest_ms > policy.retention_ms, segments))


def find_excess(segments: List[Segment], policy: Policy) -> List[Segment]:
    """Returns the oldest segments, as long as the rest still reaches retention.bytes."""
    excess = []
    remaining = count_bytes(segments)
    for segment in segments:
        remaining -= segment.size
        if not 0 <= policy.retention_bytes <= remaining:
            break
        excess.append(segment)
    return excess


def count_deleted_bytes(segments: List[Segment], policy: Policy) -> int:
    if "delete" not in policy.cleanup:
        return 0
    excess = find_excess(segments, policy)
    return count_bytes(excess + find_expired(segments[len(excess) :], policy, int(time.time() * 1000)))


def check_deletion(replica: Replica, policy: Policy) -> Optional[str]:
    if "delete" not in policy.cleanup or max(policy.retention_ms, policy.retention_bytes) < 0:
        return None
    if replica.compacted_offset > 0 and "compact" not in policy.cleanup:
        return "has been compacted, which these settings do not do"
    segments = replica.segments or []
    checked_ms = replica.stopped_ms - policy.delay_ms
    overdue = find_expired(segments, policy, checked_ms)
    if count_bytes(overdue) > 0:
        return f"kept messages from {format_time(overdue[0].newest_ms)} for longer than retention.ms allows"
    checked = [segment for segment in segments if segment.modified_ms < checked_ms]
    is_mostly_excess = count_bytes(find_excess(segments, policy)) > count_bytes(segments) / 2
    if is_mostly_excess or count_bytes(find_excess(checked, policy)) > 0:
        return f"kept {count_bytes(segments):,} bytes, which is more than retention.bytes allows"
    return None


def check_compaction(replica: Replica, policy: Policy) -> Optional[str]:
    if "compact" not in policy.cleanup or replica.topic in INTERNAL_TOPICS:
        return None
    # Kafka never compacts the last segment.
    eligible = (replica.segments or [])[:-1]
    if policy.compaction_lag_ms > 0:
        cutoff_ms = replica.stopped_ms - policy.compaction_lag_ms
        eligible = list(takewhile(lambda segment: segment.newest_ms <= cutoff_ms, eligible))
    dirty_bytes = count_bytes(segment for segment in eligible if segment.offset >= replica.compacted_offset)
    if dirty_bytes > count_bytes(eligible) * policy.dirty_ratio:
        return f"kept {dirty_bytes:,} bytes that these settings would have compacted"
    return None


def check_first_compaction(replicas: List[Replica], policies: Dict[int, Policy]) -> Optional[str]:
    """Without an earlier compaction, nothing shows that the topic's older values may be deleted."""
    if any(replica.compacted_offset > 0 or replica.topic in INTERNAL_TOPICS for replica in replicas):
        return None
    for replica in replicas:
        if "compact" in policies[replica.broker].cleanup and count_bytes(replica.segments or []) > 0:
            return "it has never been compacted, so its folders cannot confirm cleanup.policy=compact"
    return None


def summarize(partitions: Partitions, policies: Dict[int, Policy]) -> str:
    """Counts the most complete replica of each partition."""
    leaders = [max(replicas, key=lambda replica: replica.progress) for replicas in partitions.values()]
    total = sum(count_bytes(leader.segments or []) for leader in leaders)
    deleted = sum(count_deleted_bytes(leader.segments or [], policies[leader.broker]) for leader in leaders)
    settings = " or ".join(sorted({policy.describe() for policy in policies.values()}))
    effects = []
    if any("delete" in policy.cleanup for policy in policies.values()):
        effects.append(f"{deleted:,} of {total:,} listed bytes")
    if any("compact" in policy.cleanup for policy in policies.values()):
        effects.append("all but the latest message of each key")
    return f"{settings} would delete {' and '.join(effects) or 'nothing'}"


def forecast_unknown(reason: str) -> Forecast:
    return Forecast("cannot tell what its settings would delete", reason)


def forecast_deletion(
    partitions: Partitions, settings: Settings, brokers: Dict[str, Settings], is_policy_confirmed: bool
) -> Forecast:
    replicas = [replica for group in partitions.values() for replica in group]
    if not replicas or any(replica.segments is None for replica in replicas):
        return forecast_unknown("the listings do not show its segments, so only --accept releases it")
    policies = {}
    for broker in sorted({replica.broker for replica in replicas}):
        try:
            policies[broker] = resolve_policy(settings, brokers[str(broker)])
        except KeyError:
            return forecast_unknown(f"broker {broker} is not running, or did not report its defaults")
        except ValueError as error:
            return forecast_unknown(f"a value in its line is not a number ({error})")
    summary = summarize(partitions, policies)
    for replica in replicas:
        policy = policies[replica.broker]
        objection = check_deletion(replica, policy) or check_compaction(replica, policy)
        if objection:
            return Forecast(summary, f"{replica.name} on broker {replica.broker} {objection}")
    return Forecast(summary, None if is_policy_confirmed else check_first_compaction(replicas, policies))
