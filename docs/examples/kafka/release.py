#!/usr/bin/env python3
"""Ends the hold of each topic whose settings delete no more than its folders explain. See ../../kafka.md.

Run it through release-topics.sh, as often as you need. Other options go to kafka-configs.sh.
"""

# ruff: noqa: E402
import argparse
import shlex
import sys
from pathlib import Path
from typing import Dict, List, Optional, Tuple

# The scripts can be run from zkd's installation, which should not change.
sys.dont_write_bytecode = True

from recovery.cli import add_dry_run, reject, split_names
from recovery.kafka_configs import KafkaConfigs, KafkaConfigsError
from recovery.release_file import Release, read_releases, read_saved_folders
from recovery.retention import forecast_deletion
from recovery.settings import HOLD, Settings, find_changes_during_hold, format_settings, is_held


class Releaser:
    def __init__(self, options: argparse.Namespace, kafka: KafkaConfigs) -> None:
        self.kafka = kafka
        self.accepted = split_names(options.accept)
        self.is_dry_run = bool(options.dry_run)
        self.folders = read_saved_folders(options.file)
        self.brokers = kafka.describe("brokers", "--all")

    def release(self, line: Release, current: Settings) -> Optional[str]:
        """Returns why the topic stays on hold, or None."""
        added = {**line.added, **find_changes_during_hold(current)}
        # kafka-configs.sh refuses to delete a key that is not set.
        deleted = [key for key in current if key in line.deleted or key in HOLD]
        kept = {key: value for key, value in current.items() if key not in deleted}
        settings = {**kept, **added}
        is_policy_confirmed = "cleanup.policy" in line.added
        forecast = forecast_deletion(self.folders.get(line.topic, {}), settings, self.brokers, is_policy_confirmed)
        print(f"{line.topic}: {forecast.summary}", flush=True)
        if not line.is_enabled:
            return "its line starts with #"
        if forecast.objection and line.topic not in self.accepted:
            return forecast.objection
        if self.is_dry_run:
            return None
        try:
            self.kafka.alter(line._replace(added=added, deleted=deleted))
        except KafkaConfigsError as error:
            print(error, file=sys.stderr)
            return "kafka-configs.sh failed, as shown above"
        print(f"{line.topic}: released", flush=True)
        return None


def report_held(reasons: Dict[str, str], file: Path, is_dry_run: bool) -> None:
    if is_dry_run:
        print("This was a dry run. Nothing was changed. A real run would end as follows.")
    if not reasons:
        print("No topic is on hold.")
        return
    print("These topics are still on hold, so their disks keep filling:")
    for topic, reason in sorted(reasons.items()):
        print(f"  {topic}: {reason}")
    print(f"To release one, correct its line in {file}, remove any # before it, and run this command again.")
    print("If its settings are right, and Kafka may delete those messages, add --accept TOPIC.")


def parse_options() -> Tuple[argparse.Namespace, List[str]]:
    parser = argparse.ArgumentParser(prog="sh release-topics.sh", description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("file", type=Path, help=argparse.SUPPRESS)
    add_dry_run(parser)
    add("--accept", action="append", default=[], metavar="TOPIC,...", help="release these, whatever Kafka deletes")
    add("--kafka-configs", type=shlex.split, default="kafka-configs.sh", metavar="COMMAND", help="how to run that tool")
    return parser.parse_known_args()


def main() -> None:
    options, kafka_options = parse_options()
    lines = read_releases(options.file)
    for topic in split_names(options.accept):
        if topic not in lines:
            reject(f"{options.file} has no line for {topic}.")
        if not lines[topic].is_enabled:
            reject(f"First correct the line for {topic} in {options.file}, and remove the # before it.")
    kafka = KafkaConfigs(options.kafka_configs + kafka_options)
    releaser = Releaser(options, kafka)
    topics = kafka.describe("topics")
    reasons = {topic: "Kafka does not list it; if you deleted it, remove its line" for topic in lines.keys() - topics}
    for topic, settings in sorted(topics.items()):
        if not is_held(settings):
            print(f"{topic}: not on hold, and has {format_settings(settings) or 'the default settings'}")
            continue
        reason = releaser.release(lines[topic], settings) if topic in lines else "it has no line, so add one"
        if reason:
            reasons[topic] = reason
    report_held(reasons, options.file, options.dry_run)
    if not options.dry_run and any(line.is_enabled and topic in reasons for topic, line in lines.items()):
        sys.exit(1)


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        sys.exit(f"{error}. Correct that, and run the command again.")
