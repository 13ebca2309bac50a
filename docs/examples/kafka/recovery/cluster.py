"""Checks and corrects the znodes that belong to the whole Kafka cluster."""

from datetime import datetime, timezone
from typing import List, Set

from .cli import reject
from .listings import Listing, Topics, list_replicas
from .znodes import Znodes

# Clients can have producer ids that no folder shows, so the new ones keep a distance.
PRODUCER_ID_MARGIN = 1_000_000_000
PRODUCER_BLOCK_SIZE = 1000


def check_brokers_stopped(znodes: Znodes, listings: List[Listing]) -> None:
    if "/migration" in znodes.records:
        reject("/migration shows a migration to KRaft, which this script does not support.")
    registered = sorted(znodes.children["/brokers/ids"])
    if registered:
        reject(f"Stop all brokers, and wait until their sessions have ended. Registered: {', '.join(registered)}.")
    if "/controller_epoch" not in znodes.records:
        return
    mtime = znodes.records["/controller_epoch"]["stat"]["mtime"]
    elected_at = datetime.strptime(mtime, "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=timezone.utc).timestamp()
    if any(listing.listed_at < elected_at for listing in listings):
        reject(f"Kafka was running at {mtime}, after a listing was made. List the partitions of all brokers again.")


def check_brokers_listed(znodes: Znodes, listed: List[int], lost_brokers: List[int]) -> None:
    assigned: Set[int] = set()
    for topic in znodes.children["/brokers/topics"]:
        for brokers in znodes.get_assignment(topic).values():
            assigned.update(brokers)
    missing = sorted(assigned - set(listed) - set(lost_brokers))
    if missing:
        flags = " ".join(f"--without-broker {broker}" for broker in missing)
        reject(f"A broker has partitions, but no listing. Add it. If its folders are gone for good, pass {flags}.")


def find_cluster_id(listings: List[Listing]) -> str:
    ids = {listing.cluster_id for listing in listings if listing.cluster_id}
    if not ids:
        reject("These steps need Kafka 2.4 to 3.9. No meta.properties has a cluster id, as in Kafka 2.3 and older.")
    if len(ids) > 1:
        lines = "".join(f"\n  broker {listing.broker}: {listing.cluster_id}" for listing in listings)
        reject(
            "The brokers have different cluster ids. If one got a new id because its meta.properties was deleted, "
            f"correct cluster.id in that file, and list again.{lines}"
        )
    return ids.pop()


def reconcile_cluster_id(znodes: Znodes, listings: List[Listing], may_set: bool) -> List[str]:
    cluster_id = find_cluster_id(listings)
    current = (znodes.get("/cluster/id") or {}).get("id")
    if current == cluster_id:
        return []
    if current and znodes.children["/brokers/topics"]:
        difference = f"These znodes belong to the cluster {current}, and the brokers to {cluster_id}."
        known_ids = {znodes.get_topic_id(topic) for topic in znodes.children["/brokers/topics"]} - {None}
        if not any(replica.topic_id in known_ids for replica in list_replicas(listings)):
            reject(
                f"{difference} Check --chroot. If the brokers got a new id because meta.properties was deleted, "
                f"set cluster.id={current} in each such file, and list again."
            )
        if not may_set:
            reject(f"{difference} They share topic ids, as after deleting meta.properties. Pass --set-cluster-id.")
    if not may_set:
        reject("The brokers' cluster id is not in ZooKeeper. Check --chroot. If it is right, pass --set-cluster-id.")
    znodes.set("/cluster/id", {"version": "1", "id": cluster_id})
    return [f"cluster id: {cluster_id}" + (f", instead of {current}" if current else "")]


def cancel_requests(znodes: Znodes, topics: Topics) -> List[str]:
    """Removes requests that Kafka may have finished long ago, and would apply to today's topics."""
    deletions = sorted(znodes.children["/admin/delete_topics"] & set(topics))
    paths = [f"/admin/delete_topics/{topic}" for topic in deletions]
    if "/admin/reassign_partitions" in znodes.records:
        paths.append("/admin/reassign_partitions")
    for path in paths:
        znodes.remove(path)
    return [f"{path}: request cancelled" for path in paths]


def reconcile_producer_ids(znodes: Znodes, listings: List[Listing]) -> List[str]:
    """Skips the used producer ids, because a broker takes the messages of a reused id for duplicates."""
    used = [replica.max_producer_id for replica in list_replicas(listings)]
    start = max(used, default=0) + PRODUCER_ID_MARGIN
    if int((znodes.get("/latest_producer_id_block") or {}).get("block_end", -1)) >= start:
        return []
    end = start + PRODUCER_BLOCK_SIZE - 1
    block = dict(version=1, broker=listings[0].broker, block_start=str(start), block_end=str(end))
    znodes.set("/latest_producer_id_block", block)
    return [f"producer ids: continue after {end}"]
