"""The settings of a topic, and those that put it on hold."""

from typing import Dict

Settings = Dict[str, str]

FOREVER_MS = str(2**63 - 1)
# The settings with which Kafka deletes no message of a topic. They override the defaults of the brokers.
HOLD = {
    "retention.ms": "-1",
    "retention.bytes": "-1",
    "min.compaction.lag.ms": FOREVER_MS,
    "max.compaction.lag.ms": FOREVER_MS,
    "unclean.leader.election.enable": "false",
}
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
    return settings.get("min.compaction.lag.ms") == FOREVER_MS


def find_changes_during_hold(settings: Settings) -> Settings:
    """Returns the values with which someone has replaced those of the hold."""
    return {key: value for key, value in settings.items() if HOLD.get(key, value) != value}


def format_settings(settings: Settings) -> str:
    """Returns the settings in the syntax of --add-config."""
    return ",".join(f"{key}=[{value}]" if "," in value else f"{key}={value}" for key, value in settings.items())
