#!/usr/bin/env python3
"""Brings Kafka's znodes up to what the folders of its stopped brokers hold. See ../../kafka.md.

Options for zkd, such as --kube prod/zk, follow after "--". If the script is interrupted, run it again.
"""
import argparse
import json
import os
import re
import shlex
import subprocess
import sys
from collections import defaultdict
from datetime import datetime, timezone
from pathlib import Path

# Clients can know of epochs and producer ids that no folder shows, so the new values keep a distance.
EPOCH_MARGIN = 1000
PRODUCER_ID_MARGIN = 1_000_000_000
PRODUCER_BLOCK_SIZE = 1000
FOREVER_MS = str(2**63 - 1)
# The settings with which Kafka deletes no message of a topic. They override the defaults of the brokers.
HOLD = {
    "retention.ms": "-1",
    "retention.bytes": "-1",
    "min.compaction.lag.ms": FOREVER_MS,
    "max.compaction.lag.ms": FOREVER_MS,
    "unclean.leader.election.enable": "false",
}
INTERNAL_TOPICS = ("__consumer_offsets", "__transaction_state")
INTERNAL_SETTINGS = {
    "cleanup.policy": "compact",
    "segment.bytes": "104857600",
    "unclean.leader.election.enable": "false",
}
RELEASE_FILE = Path("release-topics.sh")
RELEASE_HEADER = ["# Correct the values in this file, because its commands replace those that a topic has.", "set -e"]
# Kafka rejects these values, so a line cannot be run before someone has replaced them.
UNKNOWN_SETTINGS = {"retention.ms": "MILLISECONDS", "cleanup.policy": "POLICY"}
TREES = ("config", "admin", "latest_producer_id_block", "brokers", "cluster", "controller_epoch", "migration")
OPEN_ACL = [{"scheme": "world", "id": "anyone", "permissions": ["read", "write", "create", "delete", "admin"]}]
NO_STAT = {"czxid": "0x0", "mzxid": "0x0", "version": 0, "aversion": 0, "mtime": "", "ephemeralOwner": None}


def reject(reason):
    sys.exit(f"Nothing was changed. {reason}")


class Znodes:
    """A copy of Kafka's trees. Changes reach ZooKeeper only in save()."""

    def __init__(self, chroot, zkd_options):
        self.chroot = chroot.rstrip("/")
        self.zkd_options = zkd_options
        self.records = {}
        self.children = defaultdict(set)
        self.changed_trees = set()
        existing = self.run_zkd("ls", self.chroot or "/", "--output", "name").splitlines()
        for tree in TREES:
            if tree in existing:
                self.load(tree)

    def run_zkd(self, *arguments, stdin=""):
        command = ["zkd", "znode", *arguments, *self.zkd_options]
        result = subprocess.run(command, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8")
        if result.returncode != 0:
            sys.exit(f"{result.stderr}zkd znode {arguments[0]} exited with {result.returncode}.")
        return result.stdout

    def load(self, tree):
        lines = self.run_zkd("export", f"{self.chroot}/{tree}", "--ephemerals").rstrip("\n").split("\n")
        for record in map(json.loads, lines[1:-1]):
            self.add(f"/{tree}{record['path']}".rstrip("/"), record)

    def add(self, path, record):
        parent, _, name = path.rpartition("/")
        self.records[path] = record
        self.children[parent].add(name)

    def get(self, path):
        """Returns the JSON value of a znode, or None if it is missing or empty."""
        try:
            return json.loads(self.records.get(path, {}).get("data") or "null")
        except ValueError:
            return reject(f"{self.chroot}{path} is not JSON. Restore or remove that znode.")

    def create(self, path):
        """Creates a znode and its missing parents, each with the ACL of its parent. Returns its record."""
        if path not in self.records:
            parent = path.rpartition("/")[0]
            acl = self.create(parent)["acl"] if parent else OPEN_ACL
            self.add(path, {"data": "", "acl": acl, "kind": "persistent", "ttlMs": None, "stat": NO_STAT})
        return self.records[path]

    def set(self, path, value):
        """Returns whether the value is new."""
        if self.get(path) == value:
            return False
        record = self.create(path)
        record.pop("isNull", None)
        record["data"] = json.dumps(value, separators=(",", ":"))
        self.changed_trees.add(path.split("/")[1])
        return True

    def remove(self, path):
        for child in list(self.children[path]):
            self.remove(f"{path}/{child}")
        parent, _, name = path.rpartition("/")
        del self.records[path]
        self.children[parent].remove(name)
        self.changed_trees.add(path.split("/")[1])

    def walk(self, root, path=""):
        yield {**self.records[root + path], "path": path or "/"}
        for child in sorted(self.children[root + path]):
            yield from self.walk(root, f"{path}/{child}")

    def save(self):
        for tree in sorted(self.changed_trees, key=TREES.index):
            root = f"{self.chroot}/{tree}"
            records = list(self.walk(f"/{tree}"))
            header = dict(format="zkd-znodes", version=1, root=root, exportedAt="", firstZxid=None, ephemerals=False)
            end = dict(end=True, nodes=len(records), denied=0, newestZxid=None, lastZxid=None)
            export = "".join(json.dumps(line) + "\n" for line in [header, *records, end])
            self.run_zkd("import", "-", root, "--mode", "mirror", "--prune", "--yes", stdin=export)


def read_listings(files):
    listings = {}
    for file in files:
        try:
            listing = json.loads(Path(file).read_text())
            broker = listing["broker"]
        except (OSError, ValueError, KeyError, TypeError) as error:
            reject(f"{file} is not a listing from list-partitions.py: {error}")
        if broker in listings:
            reject(f"There are two listings of broker {broker}. List all folders of a broker at once.")
        listings[broker] = listing
    return listings


def group_replicas(listings):
    """Returns the replicas by topic, partition and broker."""
    topics = defaultdict(lambda: defaultdict(dict))
    for broker, listing in sorted(listings.items()):
        for replica in listing["replicas"]:
            replicas = topics[replica["topic"]][replica["partition"]]
            if broker in replicas:
                reject(f"Broker {broker} has two folders of {replica['topic']}-{replica['partition']}.")
            replicas[broker] = replica
    return {topic: dict(partitions) for topic, partitions in topics.items()}


def check_brokers_stopped(znodes, listings):
    if "/migration" in znodes.records:
        reject("/migration shows a migration to KRaft, which this script does not support.")
    registered = sorted(znodes.children["/brokers/ids"])
    if registered:
        reject(f"Stop all brokers, and wait until their sessions have ended. Registered: {', '.join(registered)}.")
    if "/controller_epoch" not in znodes.records:
        return
    mtime = znodes.records["/controller_epoch"]["stat"]["mtime"]
    elected_at = datetime.strptime(mtime, "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=timezone.utc).timestamp()
    if any(listing["listedAt"] < elected_at for listing in listings.values()):
        reject(f"Kafka was running at {mtime}, after a listing was made. List the partitions of all brokers again.")


def check_brokers_listed(znodes, listings, lost_brokers):
    assigned = set()
    for topic in znodes.children["/brokers/topics"]:
        for brokers in (znodes.get(f"/brokers/topics/{topic}") or {}).get("partitions", {}).values():
            assigned.update(brokers)
    missing = sorted(assigned - set(listings) - set(lost_brokers))
    if missing:
        flags = " ".join(f"--without-broker {broker}" for broker in missing)
        reject(f"A broker has partitions, but no listing. Add it. If its folders are gone for good, pass {flags}.")


def reconcile_cluster_id(znodes, listings, may_set):
    ids = {listing["clusterId"] for listing in listings.values()} - {None}
    if len(ids) != 1:
        reject(f"The listings must have exactly one cluster id, but have {sorted(ids)}.")
    cluster_id = ids.pop()
    current = (znodes.get("/cluster/id") or {}).get("id")
    if current == cluster_id:
        return []
    if current and znodes.children["/brokers/topics"]:
        reject(f"These znodes belong to the cluster {current}, and the brokers to {cluster_id}. Check --chroot.")
    if not may_set:
        reject("The brokers' cluster id is not in ZooKeeper. Check --chroot. If it is right, pass --set-cluster-id.")
    znodes.set("/cluster/id", {"version": "1", "id": cluster_id})
    return [f"cluster id: {cluster_id}"]


def cancel_requests(znodes, topics):
    """Removes requests that Kafka may have finished long ago, and would apply to today's topics."""
    deletions = sorted(znodes.children["/admin/delete_topics"] & set(topics))
    paths = [f"/admin/delete_topics/{topic}" for topic in deletions]
    if "/admin/reassign_partitions" in znodes.records:
        paths.append("/admin/reassign_partitions")
    for path in paths:
        znodes.remove(path)
    return [f"{path}: request cancelled" for path in paths]


def find_topic_id(topic, partitions):
    folders = defaultdict(list)
    for partition, replicas in partitions.items():
        for broker, replica in replicas.items():
            if replica["topicId"]:
                folders[replica["topicId"]].append(f"{topic}-{partition} on broker {broker}")
    if len(folders) > 1:
        lines = "".join(f"\n  {topic_id}: {', '.join(names)}" for topic_id, names in folders.items())
        reject(f"Several topics were named {topic}. Move the outdated folders out of log.dirs, and list again.{lines}")
    return next(iter(folders), None)


def reconcile_state(znodes, topic, partition, brokers, replicas):
    """Makes the most complete replicas the only in-sync ones. Every other replica will copy from them."""
    progress = {broker: (replica["lastMessageEpoch"], replica["endOffset"]) for broker, replica in replicas.items()}
    in_sync = [broker for broker in brokers if not replicas or progress[broker] == max(progress.values())]
    leader = in_sync[0]
    path = f"/brokers/topics/{topic}/partitions/{partition}/state"
    max_epoch = max((replica["maxEpoch"] for replica in replicas.values()), default=0)
    epoch = max((znodes.get(path) or {}).get("leader_epoch", 0), max_epoch + EPOCH_MARGIN)
    # A controller does not touch a state that has a later controller epoch than its own.
    controller_epoch = znodes.get("/controller_epoch") or 0
    state = dict(version=1, leader=leader, leader_epoch=epoch, isr=in_sync, controller_epoch=controller_epoch)
    if not znodes.set(path, state):
        return []
    end = replicas[leader]["endOffset"] if replicas else 0
    lines = [f"{topic}-{partition}: replicas {brokers}, in sync {in_sync}, leader epoch {epoch}, end offset {end}"]
    for broker, replica in replicas.items():
        if replica["endOffset"] > end:
            lines.append(f"{topic}-{partition}: WARNING: broker {broker} will discard messages of an earlier leader")
    return lines


def choose_brokers(assigned, replicas, listed):
    """Returns the brokers that have a folder. Their order decides the preferred leader, so it is kept."""
    if replicas:
        return [broker for broker in assigned if broker in replicas] + sorted(set(replicas) - set(assigned))
    return [broker for broker in assigned if broker in listed] or listed[:1]


def reconcile_topic(znodes, topic, partitions, listed):
    """Returns the changes, and the partitions of which no broker has a folder."""
    path = f"/brokers/topics/{topic}"
    current = znodes.get(path) or {}
    topic_id = find_topic_id(topic, partitions) or current.get("topic_id")
    changes = []
    if current.get("topic_id", topic_id) != topic_id:
        znodes.remove(path)
        if f"/config/topics/{topic}" in znodes.records:
            znodes.remove(f"/config/topics/{topic}")
        current = {}
        changes.append(f"{topic}: replaces an earlier topic of that name")
    assigned = current.get("partitions", {})
    count = max([len(assigned)] + [partition + 1 for partition in partitions])
    assignment = {}
    state_changes = []
    for partition in range(count):
        replicas = partitions.get(partition, {})
        brokers = choose_brokers(assigned.get(str(partition), []), replicas, listed)
        assignment[str(partition)] = brokers
        state_changes += reconcile_state(znodes, topic, partition, brokers, replicas)
    value = dict(version=3, partitions=assignment, adding_replicas={}, removing_replicas={})
    if topic_id:
        value["topic_id"] = topic_id
    if znodes.set(path, value):
        changes.append(f"{topic}: id {topic_id}, partitions {len(assigned)} -> {count}")
    empty = [f"{topic}-{partition}" for partition in range(count) if partition not in partitions]
    return changes + state_changes, empty


def reconcile_topics(znodes, topics, listed, allow_empty):
    remaining = znodes.children["/brokers/topics"] - znodes.children["/admin/delete_topics"]
    changes = []
    empty = []
    for topic in sorted(remaining | set(topics)):
        topic_changes, empty_partitions = reconcile_topic(znodes, topic, topics.get(topic, {}), listed)
        changes += topic_changes
        empty += empty_partitions
    if empty and not allow_empty:
        reject(
            f"No listing has {', '.join(empty)}. Check that no broker or folder is missing. "
            "If these partitions were deleted or are lost, pass --allow-empty."
        )
    return changes


def reconcile_producer_ids(znodes, listings):
    """Skips the used producer ids, because a broker takes the messages of a reused id for duplicates."""
    used = [replica["maxProducerId"] for listing in listings.values() for replica in listing["replicas"]]
    start = max(used, default=0) + PRODUCER_ID_MARGIN
    if int((znodes.get("/latest_producer_id_block") or {}).get("block_end", -1)) >= start:
        return []
    end = start + PRODUCER_BLOCK_SIZE - 1
    block = dict(version=1, broker=min(listings), block_start=str(start), block_end=str(end))
    znodes.set("/latest_producer_id_block", block)
    return [f"producer ids: continue after {end}"]


def format_release(topic, settings):
    """Returns the command that ends the hold of a topic, and gives it these settings, which may be unknown."""
    values = UNKNOWN_SETTINGS if settings is None else {key: settings[key] for key in HOLD if key in settings}
    added = ",".join(f"{key}={value}" for key, value in values.items())
    deleted = ",".join(key for key in HOLD if key not in values)
    command = f'kafka-configs.sh "$@" --alter --entity-type topics --entity-name {shlex.quote(topic)}'
    if added:
        command += f" --add-config {shlex.quote(added)}"
    if deleted:
        command += f" --delete-config {deleted}"
    return f"# {command}" if settings is None else command


def hold_topics(znodes, topics):
    """Keeps Kafka from deleting messages. Returns the changes, and the commands that end the new holds."""
    changes = []
    releases = {}
    for topic in sorted(topics):
        path = f"/config/topics/{topic}"
        settings = (znodes.get(path) or {}).get("config")
        if topic in INTERNAL_TOPICS:
            if not settings:
                znodes.set(path, {"version": 1, "config": INTERNAL_SETTINGS})
                changes.append(f"{topic}: compacted")
        elif znodes.set(path, {"version": 1, "config": {**(settings or {}), **HOLD}}):
            releases[topic] = format_release(topic, settings)
            changes.append(f"{topic}: deletion suspended" + (", settings unknown" if settings is None else ""))
    return changes, releases


def save_releases(releases, topics):
    """Keeps the lines of the topics that were held already, because only they have the earlier settings."""
    lines = RELEASE_FILE.read_text().splitlines() if RELEASE_FILE.exists() else []
    held = set(topics) - set(releases)
    kept = [line for line in lines if held & set(re.findall(r"--entity-name (\S+)", line))]
    RELEASE_FILE.write_text("\n".join(RELEASE_HEADER + kept + list(releases.values())) + "\n")


def parse_options(arguments):
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("listings", nargs="+", metavar="LISTING", help="the output of list-partitions.py for each broker")
    add("--chroot", default="", help="the path at the end of zookeeper.connect")
    is_dry_run = os.environ.get("ZKD_DRY_RUN", "").lower() not in ("", "0", "false", "no", "off")
    add("--dry-run", action="store_true", default=is_dry_run, help="show what would change, without changing it")
    add("--without-broker", type=int, action="append", default=[], metavar="ID", help="give up this broker's folders")
    add("--allow-empty", action="store_true", help="let partitions without any folder start empty")
    add("--set-cluster-id", action="store_true", help="write the brokers' cluster id into an empty ZooKeeper")
    end = arguments.index("--") if "--" in arguments else len(arguments)
    return parser.parse_args(arguments[:end]), arguments[end + 1 :]


def main():
    options, zkd_options = parse_options(sys.argv[1:])
    listings = read_listings(options.listings)
    topics = group_replicas(listings)
    znodes = Znodes(options.chroot, zkd_options)
    check_brokers_stopped(znodes, listings)
    changes = reconcile_cluster_id(znodes, listings, options.set_cluster_id)
    check_brokers_listed(znodes, listings, options.without_broker)
    changes += cancel_requests(znodes, topics)
    changes += reconcile_topics(znodes, topics, sorted(listings), options.allow_empty)
    changes += reconcile_producer_ids(znodes, listings)
    holds, releases = hold_topics(znodes, topics)
    for line in changes + holds:
        print(line)
    if not znodes.changed_trees:
        print("The znodes already match the folders.")
    elif options.dry_run:
        print("This was a dry run. Nothing was changed.")
    else:
        save_releases(releases, topics)
        znodes.save()
        print(f"The znodes match the folders. Start the brokers, and then review {RELEASE_FILE}.")


if __name__ == "__main__":
    main()
