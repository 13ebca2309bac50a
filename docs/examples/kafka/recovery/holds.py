"""Keeps Kafka from deleting messages, and remembers the settings that this replaces."""

from typing import Dict, List, Optional, Tuple

from .listings import Partitions, Topics
from .release_file import Release
from .settings import HOLD, INTERNAL_TOPICS, Settings, find_changes_during_hold, format_settings, is_held
from .znodes import Znodes

UNKNOWN_SETTINGS = {"retention.ms": "MILLISECONDS", "cleanup.policy": "POLICY"}


def rebuild_internal_settings(topic: str, partitions: Partitions) -> Settings:
    settings = dict(INTERNAL_TOPICS[topic])
    if "min.insync.replicas" in settings and any(len(replicas) == 1 for replicas in partitions.values()):
        settings["min.insync.replicas"] = "1"
    return settings


def plan_release(topic: str, settings: Optional[Settings], earlier: Optional[Release]) -> Release:
    if settings is not None and not is_held(settings):
        return Release(topic, {key: settings[key] for key in HOLD if key in settings}, list(HOLD), is_enabled=True)
    # Only the line of the earlier run has the settings from before the hold.
    if settings is not None and earlier:
        return earlier._replace(added={**earlier.added, **find_changes_during_hold(settings)})
    if topic in INTERNAL_TOPICS:
        return plan_release(topic, INTERNAL_TOPICS[topic], None)
    return Release(
        topic, {**UNKNOWN_SETTINGS, **find_changes_during_hold(settings or {})}, list(HOLD), is_enabled=False
    )


def hold_topics(
    znodes: Znodes, topics: Topics, replaced: List[str], earlier: Dict[str, Release]
) -> Tuple[List[str], List[Release]]:
    """Returns the changes, and the commands that end the holds."""
    changes = []
    releases = []
    for topic, partitions in sorted(topics.items()):
        path = f"/config/topics/{topic}"
        settings = (znodes.get(path) or {}).get("config")
        if topic in INTERNAL_TOPICS and not settings:
            settings = rebuild_internal_settings(topic, partitions)
            changes.append(f"{topic}: gets Kafka's usual settings: {format_settings(settings)}")
        release = plan_release(topic, settings, earlier.get(topic))
        if topic in replaced and topic not in INTERNAL_TOPICS:
            release = release._replace(is_enabled=False)
            kept = format_settings(settings or {}) or "none"
            changes.append(f"{topic}: WARNING: keeps settings that may be those of the replaced topic: {kept}")
        if znodes.set(path, {"version": 1, "config": {**(settings or {}), **HOLD}}):
            changes.append(f"{topic}: deletion suspended" + ("" if release.is_enabled else ", settings unknown"))
        releases.append(release)
    return changes, releases
