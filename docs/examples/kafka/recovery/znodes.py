"""Reads and writes Kafka's znodes through zkd."""

import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from typing import Any, Dict, Iterator, List, Optional, Set

from .cli import reject

TREES = ("config", "admin", "latest_producer_id_block", "brokers", "cluster", "controller_epoch", "migration")
OPEN_ACL = [{"scheme": "world", "id": "anyone", "permissions": ["read", "write", "create", "delete", "admin"]}]
NO_STAT = {"czxid": "0x0", "mzxid": "0x0", "version": 0, "aversion": 0, "mtime": "", "ephemeralOwner": None}

# One line of an export
Record = Dict[str, Any]


def run_znode_command(arguments: List[str], stdin: str = "") -> "subprocess.CompletedProcess[str]":
    command = ["zkd", "znode", *arguments]
    env = {**os.environ, "ZKD_QUIET": "false"}
    pipe = subprocess.PIPE
    result = subprocess.run(command, input=stdin, stdout=pipe, stderr=pipe, encoding="utf-8", env=env)
    if result.returncode != 0:
        sys.exit(f"{result.stderr}zkd znode {arguments[0]} exited with {result.returncode}.")
    return result


def describe_target(chroot: str, zkd_options: List[str]) -> str:
    """Returns zkd's name for the ZooKeeper that it would change, which every dry run prints."""
    options = [option for option in zkd_options if option not in ("--quiet", "-q")]
    result = run_znode_command(["rm", "/zkd-no-such-znode", "--dry-run", "--missing-ok", *options])
    match = re.search(r"Dry run on (.+): nothing was changed", result.stderr)
    if not match:
        reject("zkd did not name its ZooKeeper. Use the scripts that came with your version of zkd.")
    return f"{match.group(1)}, path {chroot}" if chroot else match.group(1)


class Znodes:
    """A copy of Kafka's trees. Changes reach ZooKeeper only in save()."""

    def __init__(self, chroot: str, zkd_options: List[str]) -> None:
        self.chroot = chroot.rstrip("/")
        self.zkd_options = zkd_options
        self.records: Dict[str, Record] = {}
        self.children: Dict[str, Set[str]] = defaultdict(set)
        self.changed_trees: Set[str] = set()
        existing = self.run_zkd("ls", self.chroot or "/", "--output", "name").splitlines()
        for tree in TREES:
            if tree in existing:
                self.load(tree)

    def run_zkd(self, *arguments: str, stdin: str = "") -> str:
        return run_znode_command([*arguments, *self.zkd_options], stdin).stdout

    def load(self, tree: str) -> None:
        lines = self.run_zkd("export", f"{self.chroot}/{tree}", "--ephemerals").rstrip("\n").split("\n")
        for record in map(json.loads, lines[1:-1]):
            self.add(f"/{tree}{record['path']}".rstrip("/"), record)

    def add(self, path: str, record: Record) -> None:
        parent, _, name = path.rpartition("/")
        self.records[path] = record
        self.children[parent].add(name)

    def get(self, path: str) -> Any:
        """Returns the JSON value of a znode, or None if it is missing or empty."""
        try:
            return json.loads(self.records.get(path, {}).get("data") or "null")
        except ValueError:
            reject(f"{self.chroot}{path} is not JSON. Restore or remove that znode.")

    def get_topic_id(self, topic: str) -> Optional[str]:
        topic_id: Optional[str] = (self.get(f"/brokers/topics/{topic}") or {}).get("topic_id")
        return topic_id

    def get_assignment(self, topic: str) -> Dict[int, List[int]]:
        """Returns the brokers of each partition."""
        partitions = (self.get(f"/brokers/topics/{topic}") or {}).get("partitions", {})
        return {int(partition): brokers for partition, brokers in partitions.items()}

    def create(self, path: str) -> Record:
        """Creates a znode and its missing parents, each with the ACL of its parent. Returns its record."""
        if path not in self.records:
            parent = path.rpartition("/")[0]
            acl = self.create(parent)["acl"] if parent else OPEN_ACL
            self.add(path, {"data": "", "acl": acl, "kind": "persistent", "ttlMs": None, "stat": NO_STAT})
        return self.records[path]

    def set(self, path: str, value: object) -> bool:
        """Returns whether the value is new."""
        if self.get(path) == value:
            return False
        record = self.create(path)
        record.pop("isNull", None)
        record["data"] = json.dumps(value, separators=(",", ":"))
        self.changed_trees.add(path.split("/")[1])
        return True

    def remove(self, path: str) -> None:
        for child in list(self.children[path]):
            self.remove(f"{path}/{child}")
        parent, _, name = path.rpartition("/")
        del self.records[path]
        self.children[parent].remove(name)
        self.changed_trees.add(path.split("/")[1])

    def walk(self, root: str, path: str = "") -> Iterator[Record]:
        yield {**self.records[root + path], "path": path or "/"}
        for child in sorted(self.children[root + path]):
            yield from self.walk(root, f"{path}/{child}")

    def save(self) -> None:
        for tree in sorted(self.changed_trees, key=TREES.index):
            root = f"{self.chroot}/{tree}"
            records = list(self.walk(f"/{tree}"))
            header = dict(format="zkd-znodes", version=1, root=root, exportedAt="", firstZxid=None, ephemerals=False)
            end = dict(end=True, nodes=len(records), denied=0, newestZxid=None, lastZxid=None)
            export = "".join(json.dumps(line) + "\n" for line in [header, *records, end])
            self.run_zkd("import", "-", root, "--mode", "mirror", "--prune", "--yes", stdin=export)
