"""The settings of a topic, and those that put it on hold."""

from typing import Dict

Settings = Dict[str, str]

FOREVER_MS = str(2**63 - 1)
# No user chooses this limit, so any other value, including -1, was set during the hold.
HOLD_LIMIT = str(2**63 - 2)
# The settings with which Kafka deletes no message of a topic. They override the defaults of the brokers.
HOLD = {
    "retention.ms": HOLD_LIMIT,
    "retention.bytes": HOLD_LIMIT,
    "min.compaction.lag.ms": HOLD_LIMIT,
    "max.compaction.lag.ms": FOREVER_MS,
    "unclean.leader.election.enable": "false",
}
HOLD_OF_0_7 = {**HOLD, "retention.ms": "-1", "retention.bytes": "-1", "min.compaction.lag.ms": FOREVER_MS}
COMPACTED = {"cleanup.policy": "compact", "segment.bytes": "104857600"}
# The settings with which Kafka creates its own topics by default
INTERNAL_TOPICS = {
    "__consumer_offsets": {**COMPACTED, "compression.type": "producer"},
    "__transaction_state": {
        **COMPACTED,
        "compression.type": "uncompressed",
        "min.insync.replicas": "2",
        "unclean.leader.election.enable": "false",
    },
}


def is_held(settings: Settings) -> bool:
    return settings.get("min.compaction.lag.ms") in (HOLD_LIMIT, FOREVER_MS)


def find_changes_during_hold(settings: Settings) -> Settings:
    """Returns the values with which someone has replaced those of the hold."""
    hold = HOLD_OF_0_7 if settings.get("min.compaction.lag.ms") == FOREVER_MS else HOLD
    return {key: value for key, value in settings.items() if hold.get(key, value) != value}


def format_settings(settings: Settings) -> str:
    """Returns the settings in the syntax of --add-config."""
    return ",".join(f"{key}=[{value}]" if "," in value else f"{key}={value}" for key, value in settings.items())
