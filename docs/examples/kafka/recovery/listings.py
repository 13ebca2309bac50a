"""Reads the output of list-partitions.py."""

import json
from pathlib import Path
from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple

from .cli import reject

LISTING_VERSION = 1


class Segment(NamedTuple):
    offset: int
    size: int
    newest_ms: int
    modified_ms: int


class Replica(NamedTuple):
    """The folder of one partition on one broker."""

    broker: int
    topic: str
    partition: int
    topic_id: Optional[str]
    end_offset: int
    last_message_epoch: int
    max_epoch: int
    max_producer_id: int
    compacted_offset: int
    # Two folders that share one of these samples have a common history.
    checksums: Set[str]
    # The listings of zkd 0.7.0 have no segments.
    segments: Optional[List[Segment]]
    stopped_ms: int

    @property
    def name(self) -> str:
        return f"{self.topic}-{self.partition}"

    @property
    def progress(self) -> Tuple[int, int]:
        return self.last_message_epoch, self.end_offset


class Listing(NamedTuple):
    broker: int
    cluster_id: Optional[str]
    listed_at: float
    replicas: List[Replica]
    document: Dict[str, Any]


# The replicas of each partition
Partitions = Dict[int, List[Replica]]
Topics = Dict[str, Partitions]


def parse_segment(fields: Dict[str, int]) -> Segment:
    return Segment(fields["offset"], fields["bytes"], fields["newestMs"], fields["modifiedMs"])


def parse_replica(fields: Dict[str, Any], listing: Dict[str, Any]) -> Replica:
    return Replica(
        broker=listing["broker"],
        topic=fields["topic"],
        partition=fields["partition"],
        topic_id=fields["topicId"],
        end_offset=fields["endOffset"],
        last_message_epoch=fields["lastMessageEpoch"],
        max_epoch=fields["maxEpoch"],
        max_producer_id=fields["maxProducerId"],
        compacted_offset=fields.get("compactedOffset", 0),
        checksums=set(fields.get("checksums", [])),
        segments=list(map(parse_segment, fields["segments"])) if "segments" in fields else None,
        stopped_ms=int(listing.get("stoppedAt", listing["listedAt"]) * 1000),
    )


def parse_listing(text: str, file: Path) -> Listing:
    try:
        document = json.loads(text)
        if document.get("version", LISTING_VERSION) > LISTING_VERSION:
            reject(f"{file} is from a newer list-partitions.py. Use the scripts of one release.")
        replicas = [parse_replica(fields, document) for fields in document["replicas"]]
        return Listing(document["broker"], document["clusterId"], document["listedAt"], replicas, document)
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        reject(f"{file} is not a listing from list-partitions.py: {error}")


def format_listing(listing: Listing, topics: Topics) -> str:
    """Returns a listing as one line, with only the folders that are part of these topics."""
    pairs = zip(listing.replicas, listing.document["replicas"])
    kept = [fields for replica, fields in pairs if replica in topics.get(replica.topic, {}).get(replica.partition, [])]
    return json.dumps({**listing.document, "replicas": kept})


def read_listings(files: List[Path]) -> List[Listing]:
    """Returns the listings in the order of the brokers' ids."""
    listings: Dict[int, Listing] = {}
    for file in files:
        listing = parse_listing(file.read_text(errors="replace"), file)
        if listing.broker in listings:
            reject(f"There are two listings of broker {listing.broker}. List all folders of a broker at once.")
        listings[listing.broker] = listing
    return [listings[broker] for broker in sorted(listings)]


def list_replicas(listings: List[Listing]) -> List[Replica]:
    return [replica for listing in listings for replica in listing.replicas]


def group_replicas(replicas: List[Replica]) -> Topics:
    topics: Topics = {}
    for replica in replicas:
        group = topics.setdefault(replica.topic, {}).setdefault(replica.partition, [])
        if any(other.broker == replica.broker for other in group):
            reject(f"Broker {replica.broker} has two folders of {replica.name}.")
        group.append(replica)
    return topics


def collect_topic_ids(partitions: Partitions) -> Set[str]:
    return {replica.topic_id for replicas in partitions.values() for replica in replicas if replica.topic_id}
