"""Assigns each partition to the brokers that have its folder."""

from typing import Counter, Dict, List, NamedTuple, Optional

from .cli import reject
from .listings import Partitions, Replica, Topics, collect_topic_ids
from .znodes import Znodes

# Clients can know of epochs that no folder shows, so the new ones keep a distance.
EPOCH_MARGIN = 1000
# These have fifty partitions each by default, which would hide the rest of the plan.
SUMMARIZED_TOPICS = ("__consumer_offsets", "__transaction_state")


class StateChange(NamedTuple):
    description: str
    warnings: List[str]
    is_in_sync: bool


def remove_replaced_topics(znodes: Znodes, topics: Topics) -> List[str]:
    """Removes the partitions of the topics whose folders have another id. Returns their names."""
    replaced = []
    for topic, partitions in sorted(topics.items()):
        known_id = znodes.get_topic_id(topic)
        if known_id and collect_topic_ids(partitions) - {known_id}:
            znodes.remove(f"/brokers/topics/{topic}")
            replaced.append(topic)
    return replaced


def assign_partitions(
    assigned: Dict[int, List[int]], partitions: Partitions, listed: List[int], led_in_cluster: Counter[int]
) -> Dict[int, List[int]]:
    """Keeps a known order of brokers, because the first is the preferred leader. Otherwise spreads the leaders."""
    assignment = {}
    led_in_topic: Counter[int] = Counter()
    for partition in range(max([*assigned, *partitions], default=-1) + 1):
        owners = [replica.broker for replica in partitions.get(partition, [])]
        candidates = owners or listed
        brokers = [broker for broker in assigned.get(partition, []) if broker in candidates]
        if not brokers:
            brokers = [min(candidates, key=lambda broker: (led_in_topic[broker], led_in_cluster[broker]))]
        leader = brokers[0]
        added = [broker for broker in owners if broker not in brokers]
        # The second broker takes over after a failure, so it alternates too.
        assignment[partition] = brokers + sorted(added, reverse=led_in_cluster[leader] % 2 == 1)
        led_in_topic[leader] += 1
        led_in_cluster[leader] += 1
    return assignment


def reconcile_state(
    znodes: Znodes, topic: str, partition: int, brokers: List[int], replicas: List[Replica]
) -> Optional[StateChange]:
    """Makes the most complete replicas the only in-sync ones. Every other replica will copy from them."""
    progress = {replica.broker: replica.progress for replica in replicas}
    in_sync = [broker for broker in brokers if not replicas or progress[broker] == max(progress.values())]
    leader = in_sync[0]
    path = f"/brokers/topics/{topic}/partitions/{partition}/state"
    max_epoch = max((replica.max_epoch for replica in replicas), default=0)
    epoch = max((znodes.get(path) or {}).get("leader_epoch", 0), max_epoch + EPOCH_MARGIN)
    # A controller does not touch a state that has a later controller epoch than its own.
    controller_epoch = znodes.get("/controller_epoch") or 0
    state = dict(version=1, leader=leader, leader_epoch=epoch, isr=in_sync, controller_epoch=controller_epoch)
    if not znodes.set(path, state):
        return None
    end = next((replica.end_offset for replica in replicas if replica.broker == leader), 0)
    description = f"{topic}-{partition}: replicas {brokers}, in sync {in_sync}, leader epoch {epoch}, end offset {end}"
    warnings = [
        f"{replica.name}: WARNING: broker {replica.broker} will discard messages of an earlier leader"
        for replica in replicas
        if replica.end_offset > end
    ]
    return StateChange(description, warnings, in_sync == brokers)


def describe_states(topic: str, states: List[StateChange]) -> List[str]:
    if topic not in SUMMARIZED_TOPICS or len(states) < 2:
        return [line for state in states for line in [state.description, *state.warnings]]
    lagging = sum(not state.is_in_sync for state in states)
    summary = f"{topic}: new states for {len(states)} partitions, {lagging} of them with a replica out of sync"
    return [summary] + [warning for state in states for warning in state.warnings]


def reconcile_topic(znodes: Znodes, topic: str, partitions: Partitions, assignment: Dict[int, List[int]]) -> List[str]:
    previous_count = len(znodes.get_assignment(topic))
    topic_id = next(iter(collect_topic_ids(partitions)), znodes.get_topic_id(topic))
    brokers_by_name = {str(partition): brokers for partition, brokers in assignment.items()}
    value = dict(version=3, partitions=brokers_by_name, adding_replicas={}, removing_replicas={})
    if topic_id:
        value["topic_id"] = topic_id
    changes = []
    if znodes.set(f"/brokers/topics/{topic}", value):
        changes.append(f"{topic}: id {topic_id or 'none'}, partitions {previous_count} -> {len(assignment)}")
    states = [
        reconcile_state(znodes, topic, partition, brokers, partitions.get(partition, []))
        for partition, brokers in assignment.items()
    ]
    return changes + describe_states(topic, [state for state in states if state])


def reconcile_topics(znodes: Znodes, topics: Topics, listed: List[int], allow_empty: bool) -> List[str]:
    remaining = znodes.children["/brokers/topics"] - znodes.children["/admin/delete_topics"]
    led_in_cluster: Counter[int] = Counter()
    changes = []
    empty = []
    for topic in sorted(remaining | set(topics)):
        partitions = topics.get(topic, {})
        assignment = assign_partitions(znodes.get_assignment(topic), partitions, listed, led_in_cluster)
        changes += reconcile_topic(znodes, topic, partitions, assignment)
        empty += [f"{topic}-{partition}" for partition in assignment if partition not in partitions]
    if empty and not allow_empty:
        reject(
            f"No listing has {', '.join(empty)}. Check that no broker or folder is missing. "
            "If these partitions were deleted or are lost, pass --allow-empty."
        )
    return changes
