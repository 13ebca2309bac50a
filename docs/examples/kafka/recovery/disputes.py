"""Finds folders that may be left over from an earlier topic of the same name, and lets the user decide."""

from typing import Dict, List

from .cli import format_time, reject
from .listings import Partitions, Replica, Topics, collect_topic_ids, group_replicas
from .znodes import Znodes


def is_disputed(replicas: List[Replica], assignment: Dict[int, List[int]]) -> bool:
    """Returns whether a partition has an unassigned folder, and nothing shows that it is from the same topic."""
    assigned = assignment.get(replicas[0].partition, [])
    unassigned = [replica for replica in replicas if replica.broker not in assigned]
    if not unassigned or all(replica.topic_id for replica in replicas):
        return False
    if assignment and unassigned == replicas:
        return True
    best = max(replicas, key=lambda replica: replica.progress)
    if best.end_offset == 0:
        return False
    unrelated = [replica for replica in replicas if replica is not best and not replica.checksums & best.checksums]
    return any(replica.end_offset > 0 or replica.broker in assigned for replica in unrelated)


def describe_folder(replica: Replica) -> str:
    facts = f"topic id {replica.topic_id or 'none'}, leader epoch {replica.max_epoch}, end offset {replica.end_offset}"
    if replica.segments:
        facts += f", last written {format_time(replica.segments[-1].modified_ms)}"
    return f"  broker {replica.broker}: {facts}"


def describe_both(znodes: Znodes, replicas: List[Replica]) -> str:
    first = replicas[0]
    assigned = znodes.get_assignment(first.topic).get(first.partition)
    state = znodes.get(f"/brokers/topics/{first.topic}/partitions/{first.partition}/state")
    facts = "no such partition"
    if assigned:
        facts = f"topic id {znodes.get_topic_id(first.topic) or 'none'}, replicas {assigned}"
    if assigned and state:
        facts += f", in sync {state.get('isr')}, leader epoch {state.get('leader_epoch')}"
    return "\n".join([first.name, f"  ZooKeeper: {facts}", *map(describe_folder, replicas)])


def check_topic_ids(znodes: Znodes, topic: str, partitions: Partitions) -> None:
    if len(collect_topic_ids(partitions)) > 1:
        both = "\n".join(describe_both(znodes, replicas) for replicas in partitions.values())
        reject(f"Several topics were named {topic}. Move the outdated folders out of log.dirs, and list again.\n{both}")


def check_undisputed(znodes: Znodes, topics: Topics, trusted: List[str]) -> None:
    disputed = []
    for topic, partitions in sorted(topics.items()):
        check_topic_ids(znodes, topic, partitions)
        assignment = znodes.get_assignment(topic)
        for replicas in partitions.values():
            if replicas[0].name not in trusted and is_disputed(replicas, assignment):
                disputed.append(replicas)
    if not disputed:
        return
    names = ",".join(replicas[0].name for replicas in disputed)
    known = ",".join(replicas[0].name for replicas in disputed if znodes.get_assignment(replicas[0].topic))
    lines = ["ZooKeeper and the folders disagree. A folder may be left over from an earlier topic of the same name."]
    lines += [describe_both(znodes, replicas) for replicas in disputed]
    lines.append("Decide for each partition:")
    if known:
        lines.append(f"- If ZooKeeper is up to date, ignore the unassigned folders with --trust-zookeeper {known}")
    lines.append(f"- If all folders are from the current topic, use the most complete with --trust-folders {names}")
    lines.append("- Otherwise move the outdated folders out of log.dirs, and list again.")
    reject("\n".join(lines))


def is_assigned(znodes: Znodes, replica: Replica) -> bool:
    assignment = znodes.get_assignment(replica.topic)
    if not assignment:
        reject(f"ZooKeeper has no topic {replica.topic}, so --trust-zookeeper cannot decide about {replica.name}.")
    return replica.broker in assignment.get(replica.partition, [])


def select_folders(znodes: Znodes, replicas: List[Replica], by_zookeeper: List[str], by_folders: List[str]) -> Topics:
    """Returns the folders that count. The lists name the partitions about which the user has decided."""
    names = {replica.name for replica in replicas}
    for name in by_zookeeper + by_folders:
        if name not in names:
            reject(f"No listing has a folder {name}. Name a partition, such as orders-0.")
        if name in by_zookeeper and name in by_folders:
            reject(f"Pass {name} to either --trust-zookeeper or --trust-folders.")
    selected = [replica for replica in replicas if replica.name not in by_zookeeper or is_assigned(znodes, replica)]
    topics = group_replicas(selected)
    check_undisputed(znodes, topics, by_folders)
    return topics
