#!/usr/bin/env python3
"""Prints what the folders of one stopped Kafka broker hold, as JSON for reconcile.py. See ../../kafka.md.

Usage: list-partitions.py SERVER.PROPERTIES
       list-partitions.py LOG_DIR...

It changes nothing, and prints no message contents.
"""
import fcntl
import json
import re
import struct
import sys
import time
from pathlib import Path

# Folders that end with -delete, -future or -stray do not match. Kafka does not serve them.
PARTITION_FOLDER = re.compile(r"([\w.-]+)-(\d+)")
# The base offset, length, leader epoch, format, last offset delta and producer id of a batch of messages.
BATCH_HEADER = struct.Struct(">qiib6xi16xq")
OFFSET_AND_LENGTH_BYTES = 12
BATCH_FORMAT = 2
INDEX_ENTRY = struct.Struct(">4xi")
SNAPSHOT_HEADER_BYTES = 10
SNAPSHOT_ENTRY = struct.Struct(">q38x")


def read_properties(file):
    text = re.sub(r"\\\n\s*", "", file.read_text(encoding="latin-1"))
    return dict(re.findall(r"^[ \t]*([\w.]+)[ \t]*[=:][ \t]*(.*?)[ \t]*$", text, re.MULTILINE))


def find_log_dirs(paths):
    if not paths[0].is_file():
        return paths
    properties = read_properties(paths[0])
    folders = properties.get("log.dirs") or properties.get("log.dir")
    if not folders:
        sys.exit(f"{paths[0]} does not set log.dirs. Pass the folders instead.")
    return [Path(folder.strip()) for folder in folders.split(",") if folder.strip()]


def check_stopped(log_dir):
    if not (log_dir / ".lock").exists():
        return
    with open(log_dir / ".lock", "rb") as lock:
        try:
            fcntl.lockf(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            sys.exit(f"A broker is using {log_dir}. Stop it first.")


def read_identity(log_dir):
    properties = read_properties(log_dir / "meta.properties")
    if "broker.id" not in properties or (log_dir / "__cluster_metadata-0").exists():
        sys.exit(f"{log_dir} belongs to a broker that uses KRaft, or is migrating to it.")
    return int(properties["broker.id"]), properties.get("cluster.id")


def list_files(folder, suffix):
    # Unlike glob, iterdir fails on a folder that it cannot read.
    return sorted(file for file in folder.iterdir() if file.suffix == suffix)


def read_epochs(folder):
    """Returns the leader epochs of a replica, each with its first offset."""
    file = folder / "leader-epoch-checkpoint"
    lines = file.read_text().splitlines()[2:] if file.exists() else []
    return [tuple(map(int, line.split())) for line in lines]


def read_topic_id(folder):
    file = folder / "partition.metadata"
    return read_properties(file).get("topic_id") if file.exists() else None


def read_snapshot_producers(folder):
    snapshots = list_files(folder, ".snapshot")
    entries = snapshots[-1].read_bytes()[SNAPSHOT_HEADER_BYTES:] if snapshots else b""
    complete = entries[: len(entries) - len(entries) % SNAPSHOT_ENTRY.size]
    return [producer for (producer,) in SNAPSHOT_ENTRY.iter_unpack(complete)]


def find_last_indexed_position(segment):
    index = segment.with_suffix(".index")
    entry = index.read_bytes()[-INDEX_ENTRY.size :] if index.exists() else b""
    return INDEX_ENTRY.unpack(entry)[0] if entry else 0


def read_batches(segment, position):
    """Yields the end offset, leader epoch and producer id of each batch, up to the first incomplete one."""
    size = segment.stat().st_size
    with open(segment, "rb") as file:
        while position + BATCH_HEADER.size <= size:
            file.seek(position)
            offset, length, epoch, version, delta, producer = BATCH_HEADER.unpack(file.read(BATCH_HEADER.size))
            position += OFFSET_AND_LENGTH_BYTES + length
            if length <= 0 or position > size:
                return
            if version != BATCH_FORMAT:
                sys.exit(f"{segment} is damaged, or has messages in a format from before Kafka 0.11.")
            yield offset + delta + 1, epoch, producer


def find_epoch_before(epochs, offset):
    """Returns the epoch of the message before an offset, even if the retention has deleted that message."""
    if offset == 0 or not epochs:
        return -1
    return max((epoch for epoch, start in epochs if start < offset), default=epochs[0][0])


def describe_replica(folder, was_shut_down):
    topic, partition = PARTITION_FOLDER.fullmatch(folder.name).groups()
    epochs = read_epochs(folder)
    segments = list_files(folder, ".log")
    end_offset = int(segments[-1].stem) if segments else 0
    last_epoch = find_epoch_before(epochs, end_offset)
    max_producer = max(read_snapshot_producers(folder), default=-1)
    if segments:
        # Only a clean shutdown completes the index, and writes a snapshot with the latest producers.
        position = find_last_indexed_position(segments[-1]) if was_shut_down else 0
        for end_offset, last_epoch, producer in read_batches(segments[-1], position):
            max_producer = max(max_producer, producer)
    return {
        "topic": topic,
        "partition": int(partition),
        "topicId": read_topic_id(folder),
        "endOffset": end_offset,
        "lastMessageEpoch": last_epoch,
        "maxEpoch": max([last_epoch] + [epoch for epoch, _ in epochs]),
        "maxProducerId": max_producer,
    }


def describe_broker(log_dirs):
    identities = {read_identity(log_dir) for log_dir in log_dirs}
    if len(identities) > 1:
        sys.exit("The folders belong to different brokers. List each broker separately.")
    broker, cluster_id = identities.pop()
    replicas = []
    for log_dir in log_dirs:
        check_stopped(log_dir)
        was_shut_down = (log_dir / ".kafka_cleanshutdown").exists()
        folders = [path for path in sorted(log_dir.iterdir()) if PARTITION_FOLDER.fullmatch(path.name)]
        replicas += [describe_replica(folder, was_shut_down) for folder in folders if folder.is_dir()]
    return {"broker": broker, "clusterId": cluster_id, "listedAt": time.time(), "replicas": replicas}


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    try:
        print(json.dumps(describe_broker(find_log_dirs([Path(path) for path in sys.argv[1:]])), indent=1))
    except OSError as error:
        sys.exit(f"Cannot read the broker's folders: {error}")
