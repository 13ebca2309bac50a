#!/usr/bin/env python3
"""Brings Kafka's znodes up to what the folders of its stopped brokers hold. See ../../kafka.md.

Options for zkd, such as --kube prod/zk, follow after "--". If the script is interrupted, run it again.
"""

# ruff: noqa: E402
import argparse
import sys
from pathlib import Path
from typing import List, Tuple

# The scripts can be run from zkd's installation, which should not change.
sys.dont_write_bytecode = True
if not Path(__file__).resolve().with_name("recovery").is_dir():
    sys.exit("This script needs the other files of its folder. Copy the whole folder examples/kafka.")

from recovery import cluster
from recovery.cli import add_dry_run, split_names
from recovery.disputes import select_folders
from recovery.holds import hold_topics
from recovery.listings import list_replicas, read_listings
from recovery.release_file import RELEASE_FILE, read_releases, save_releases
from recovery.target import confirm_target
from recovery.topics import reconcile_topics, remove_replaced_topics
from recovery.znodes import Znodes, describe_target


def parse_options(arguments: List[str]) -> Tuple[argparse.Namespace, List[str]]:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("listings", nargs="+", type=Path, metavar="LISTING", help="the output of list-partitions.py for each broker")
    add("--chroot", default="", help="the path at the end of zookeeper.connect")
    add_dry_run(parser)
    add("--without-broker", type=int, action="append", default=[], metavar="ID", help="give up this broker's folders")
    add("--allow-empty", action="store_true", help="let partitions without any folder start empty")
    add("--set-cluster-id", action="store_true", help="write the brokers' cluster id into ZooKeeper")
    add("--trust-zookeeper", action="append", default=[], metavar="PARTITION,...", help="ignore unassigned folders")
    add("--trust-folders", action="append", default=[], metavar="PARTITION,...", help="use unassigned folders too")
    end = arguments.index("--") if "--" in arguments else len(arguments)
    return parser.parse_args(arguments[:end]), arguments[end + 1 :]


def main() -> None:
    options, zkd_options = parse_options(sys.argv[1:])
    listings = read_listings(options.listings)
    listed = [listing.broker for listing in listings]
    earlier_releases = read_releases(RELEASE_FILE) if RELEASE_FILE.exists() else {}
    target = describe_target(options.chroot, zkd_options)
    confirm_target(target, zkd_options)
    print(f"ZooKeeper: {target}", flush=True)
    znodes = Znodes(options.chroot, zkd_options)
    cluster.check_brokers_stopped(znodes, listings)
    changes = cluster.reconcile_cluster_id(znodes, listings, options.set_cluster_id)
    cluster.check_brokers_listed(znodes, listed, options.without_broker)
    replicas = list_replicas(listings)
    topics = select_folders(znodes, replicas, split_names(options.trust_zookeeper), split_names(options.trust_folders))
    changes += cluster.cancel_requests(znodes, topics)
    replaced = remove_replaced_topics(znodes, topics)
    changes += [f"{topic}: replaces another topic of that name" for topic in replaced]
    changes += reconcile_topics(znodes, topics, listed, options.allow_empty)
    changes += cluster.reconcile_producer_ids(znodes, listings)
    holds, releases = hold_topics(znodes, topics, replaced, earlier_releases)
    for line in changes + holds:
        print(line)
    if any(replica.segments is None for replica in replicas):
        print("WARNING: an older list-partitions.py wrote a listing. List again now, or step 5 cannot check topics.")
    if not options.dry_run:
        save_releases(releases, listings, topics)
        znodes.save()
    if options.dry_run and znodes.changed_trees:
        print(f"This was a dry run. Nothing was changed on {target}.")
        return
    if znodes.changed_trees:
        print(f"The znodes match the folders. Review {RELEASE_FILE} once the brokers are running.")
    else:
        print("The znodes already match the folders.")
    print(f"Start the brokers only if their zookeeper.connect leads to {target}.")


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        sys.exit(f"{error}. Correct that, and run the command again.")
