#!/usr/bin/env python3
"""Prints what the folders of one stopped Kafka broker hold, as JSON for reconcile.py. See ../../kafka.md.

Usage: list-partitions.py SERVER.PROPERTIES
       list-partitions.py LOG_DIR...

It changes nothing, and prints no message contents. It is one file for Python 3.6, so that it can be piped to any host.
"""

import fcntl
import json
import os
import re
import struct
import sys
import time
from itertools import islice
from pathlib import Path
from typing import Dict, Iterator, List, NamedTuple, Optional, Tuple

LISTING_VERSION = 1
# Folders that end with -delete, -future or -stray do not match. Kafka does not serve them.
PARTITION_FOLDER = re.compile(r"[\w.-]+-\d+")
# The base offset, length, leader epoch, format, checksum, last offset delta, latest timestamp and producer id.
BATCH_HEADER = struct.Struct(">qiibI2xi8xqq")
OFFSET_AND_LENGTH_BYTES = 12
BATCH_FORMAT = 2
INDEX_ENTRY = struct.Struct(">4xi")
TIME_INDEX_ENTRY = struct.Struct(">q4x")
SNAPSHOT_HEADER_BYTES = 10
SNAPSHOT_ENTRY = struct.Struct(">q38x")


class Batch(NamedTuple):
    format: int
    end_offset: int
    epoch: int
    checksum: int
    timestamp: int
    producer: int


def read_properties(file: Path) -> Dict[str, str]:
    text = re.sub(r"\\\n\s*", "", file.read_text(encoding="latin-1"))
    return dict(re.findall(r"^[ \t]*([\w.]+)[ \t]*[=:][ \t]*(.*?)[ \t]*$", text, re.MULTILINE))


def find_log_dirs(paths: List[Path]) -> List[Path]:
    if not paths[0].is_file():
        return paths
    properties = read_properties(paths[0])
    folders = properties.get("log.dirs") or properties.get("log.dir")
    if not folders:
        sys.exit(f"{paths[0]} does not set log.dirs. Pass the folders instead.")
    return [Path(folder.strip()) for folder in folders.split(",") if folder.strip()]


def check_stopped(log_dir: Path) -> None:
    if not (log_dir / ".lock").exists():
        return
    with open(log_dir / ".lock", "rb") as lock:
        try:
            fcntl.lockf(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            sys.exit(f"A broker is using {log_dir}. Stop it first.")


def read_identity(log_dir: Path) -> Tuple[int, Optional[str]]:
    if log_dir / "meta.properties" not in log_dir.iterdir():
        sys.exit(
            f"{log_dir} has no meta.properties. Check that it is a folder of log.dirs. If the file was deleted, "
            "write it again with the lines version=0, broker.id=ID and cluster.id=ID, as on the other brokers."
        )
    properties = read_properties(log_dir / "meta.properties")
    if "broker.id" not in properties or (log_dir / "__cluster_metadata-0").exists():
        sys.exit(f"{log_dir} belongs to a broker that uses KRaft, or is migrating to it.")
    return int(properties["broker.id"]), properties.get("cluster.id")


def list_files(folder: Path, suffix: str) -> List[Path]:
    # Unlike glob, iterdir fails on a folder that it cannot read.
    return sorted(file for file in folder.iterdir() if file.suffix == suffix)


def read_checkpoint(file: Path) -> List[List[str]]:
    """Returns the fields of each line after the version and the count."""
    lines = file.read_text().splitlines()[2:] if file.exists() else []
    return [line.split() for line in lines]


def read_topic_id(folder: Path) -> Optional[str]:
    file = folder / "partition.metadata"
    return read_properties(file).get("topic_id") if file.exists() else None


def read_snapshot_producers(folder: Path) -> List[int]:
    snapshots = list_files(folder, ".snapshot")
    entries = snapshots[-1].read_bytes()[SNAPSHOT_HEADER_BYTES:] if snapshots else b""
    complete = entries[: len(entries) - len(entries) % SNAPSHOT_ENTRY.size]
    return [producer for (producer,) in SNAPSHOT_ENTRY.iter_unpack(complete)]


def read_last_entry(index: Path, entry: struct.Struct) -> int:
    """Returns 0 if the index is missing, empty, or still padded with zeros."""
    if not index.exists() or index.stat().st_size < entry.size:
        return 0
    with open(index, "rb") as file:
        file.seek(-entry.size, os.SEEK_END)
        return int(entry.unpack(file.read())[0])


def read_batches(segment: Path, position: int) -> Iterator[Batch]:
    """Yields the header of each batch of messages, up to the first incomplete one."""
    size = segment.stat().st_size
    with open(segment, "rb") as file:
        while position + BATCH_HEADER.size <= size:
            file.seek(position)
            header = file.read(BATCH_HEADER.size)
            offset, length, epoch, version, checksum, delta, timestamp, producer = BATCH_HEADER.unpack(header)
            position += OFFSET_AND_LENGTH_BYTES + length
            if length <= 0 or position > size:
                return
            yield Batch(version, offset + delta + 1, epoch, checksum, timestamp, producer)


def read_tail(segment: Path, was_shut_down: bool) -> Iterator[Batch]:
    # Only a clean shutdown completes the index, and writes a snapshot with the latest producers.
    position = read_last_entry(segment.with_suffix(".index"), INDEX_ENTRY) if was_shut_down else 0
    for batch in read_batches(segment, position):
        if batch.format != BATCH_FORMAT:
            sys.exit(f"{segment} is damaged, or has messages in a format from before Kafka 0.11.")
        yield batch


def find_epoch_before(epochs: List[Tuple[int, int]], offset: int) -> int:
    """Returns the epoch of the message before an offset, even if the retention has deleted that message."""
    if offset == 0 or not epochs:
        return -1
    return max((epoch for epoch, start in epochs if start < offset), default=epochs[0][0])


def describe_segment(segment: Path, tail_timestamp: int) -> Dict[str, int]:
    """Returns what the retention depends on. Like Kafka, it uses the file's time if the messages have none."""
    stat = segment.stat()
    modified_ms = int(stat.st_mtime * 1000)
    newest_ms = max(tail_timestamp, read_last_entry(segment.with_suffix(".timeindex"), TIME_INDEX_ENTRY))
    if newest_ms <= 0:
        timestamps = (batch.timestamp for batch in read_batches(segment, 0) if batch.format == BATCH_FORMAT)
        newest_ms = max(timestamps, default=-1)
    return {
        "offset": int(segment.stem),
        "bytes": stat.st_size,
        "newestMs": newest_ms if newest_ms >= 0 else modified_ms,
        "modifiedMs": modified_ms,
    }


def describe_replica(folder: Path, was_shut_down: bool, compacted_offset: int) -> Dict[str, object]:
    topic, _, partition = folder.name.rpartition("-")
    epochs = [(int(epoch), int(start)) for epoch, start in read_checkpoint(folder / "leader-epoch-checkpoint")]
    segments = list_files(folder, ".log")
    end_offset = int(segments[-1].stem) if segments else 0
    last_epoch = find_epoch_before(epochs, end_offset)
    max_producer = max(read_snapshot_producers(folder), default=-1)
    samples = [batch for segment in segments for batch in islice(read_batches(segment, 0), 1)]
    tail_timestamp = 0
    last_batch = None
    if segments:
        for last_batch in read_tail(segments[-1], was_shut_down):
            max_producer = max(max_producer, last_batch.producer)
            tail_timestamp = max(tail_timestamp, last_batch.timestamp)
    if last_batch:
        end_offset = last_batch.end_offset
        last_epoch = last_batch.epoch
        samples.append(last_batch)
    return {
        "topic": topic,
        "partition": int(partition),
        "topicId": read_topic_id(folder),
        "endOffset": end_offset,
        "lastMessageEpoch": last_epoch,
        "maxEpoch": max([last_epoch] + [epoch for epoch, _ in epochs]),
        "maxProducerId": max_producer,
        "compactedOffset": compacted_offset,
        "checksums": sorted({f"{batch.end_offset}:{batch.checksum:x}" for batch in samples}),
        "segments": [describe_segment(file, tail_timestamp if file == segments[-1] else 0) for file in segments],
    }


def describe_replicas(log_dir: Path) -> List[Dict[str, object]]:
    check_stopped(log_dir)
    was_shut_down = (log_dir / ".kafka_cleanshutdown").exists()
    checkpoint = read_checkpoint(log_dir / "cleaner-offset-checkpoint")
    compacted = {f"{topic}-{partition}": int(offset) for topic, partition, offset in checkpoint}
    folders = [path for path in sorted(log_dir.iterdir()) if PARTITION_FOLDER.fullmatch(path.name) and path.is_dir()]
    return [describe_replica(folder, was_shut_down, compacted.get(folder.name, 0)) for folder in folders]


def find_stop_time(log_dirs: List[Path]) -> float:
    # A running broker rewrites this file every few seconds.
    files = [log_dir / "replication-offset-checkpoint" for log_dir in log_dirs]
    return max((file.stat().st_mtime for file in files if file.exists()), default=time.time())


def describe_broker(log_dirs: List[Path]) -> Dict[str, object]:
    identities = {read_identity(log_dir) for log_dir in log_dirs}
    if len(identities) > 1:
        sys.exit("The folders belong to different brokers. List each broker separately.")
    broker, cluster_id = identities.pop()
    return {
        "version": LISTING_VERSION,
        "broker": broker,
        "clusterId": cluster_id,
        "listedAt": time.time(),
        "stoppedAt": find_stop_time(log_dirs),
        "replicas": [replica for log_dir in log_dirs for replica in describe_replicas(log_dir)],
    }


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    try:
        print(json.dumps(describe_broker(find_log_dirs([Path(path) for path in sys.argv[1:]])), indent=1))
    except (OSError, ValueError) as error:
        sys.exit(f"Cannot read the broker's folders: {error}")
