#!/usr/bin/env python3
"""Makes an export of Solr's /collections match the cores on the disks of its nodes. See ../../solr.md.

Usage: rebuild-collections.py EXPORT URL=FOLDER... [--keep CORE]... >CORRECTED-EXPORT

Pass every node: its URL, such as http://solr1:8983, and its Solr home or a copy of that.
The script stops if a core may be outdated. --keep makes that core a replica nevertheless.
It needs Solr 7.3 or later, only reads files, and lists its changes on stderr.
"""
from __future__ import annotations

import base64
import json
import re
import shlex
import sys
import zlib
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Dict, Iterable, Iterator, NoReturn
from urllib.parse import urlsplit

Json = Dict[str, Any]

# This release has introduced the terms, with which the script controls the elections.
MIN_RELEASE = (7, 3)


@dataclass
class Core:
    name: str
    collection: str
    shard: str
    replica: str
    type: str
    configset: str | None
    node: str
    base_url: str
    folder: Path

    def can_lead(self) -> bool:
        return self.type != "PULL"

    def has_log(self) -> bool:
        return any(find_files(self.folder, "tlog.*"))


def report(message: str) -> None:
    print(message, file=sys.stderr)


def fail(message: str) -> NoReturn:
    sys.exit(f"error: {message}")


def read_core(file: Path, node: str, base_url: str) -> Core:
    lines = file.read_text(encoding="utf-8").splitlines()
    properties = dict(line.split("=", 1) for line in lines if "=" in line and not line.startswith("#"))
    try:
        return Core(
            name=properties["name"],
            collection=properties["collection"],
            shard=properties["shard"],
            replica=properties["coreNodeName"],
            type=properties.get("replicaType", "NRT"),
            configset=properties.get("collection.configName"),
            node=node,
            base_url=base_url,
            folder=file.parent,
        )
    except KeyError as key:
        fail(f"{file} has no property {key}, so it does not describe a replica of SolrCloud")


def find_files(folder: Path, pattern: str, visited: set[Path] | None = None) -> Iterator[Path]:
    """Follows symbolic links, as Solr does."""
    visited = set() if visited is None else visited
    visited.add(folder.resolve())
    for entry in sorted(folder.iterdir()):
        if not entry.exists():
            fail(f"the link {entry} leads nowhere, and may stand for a core: copy its target too, or remove the link")
        if entry.match(pattern):
            yield entry
        elif entry.is_dir() and entry.name != "lost+found" and entry.resolve() not in visited:
            yield from find_files(entry, pattern, visited)


def read_nodes(arguments: list[str]) -> tuple[set[str], list[Core]]:
    """Returns the names of the nodes, and their cores."""
    names = set()
    cores = []
    for argument in arguments:
        url, _, folder = argument.partition("=")
        address = urlsplit(url)
        if not address.netloc or not folder or not Path(folder).is_dir():
            fail(f"{argument} is not a URL and an existing folder, as in http://solr1:8983=copies/solr1")
        node = f"{address.netloc}_solr"
        names.add(node)
        for file in find_files(Path(folder), "core.properties"):
            cores.append(read_core(file, node, f"{address.scheme}://{address.netloc}/solr"))
    if not cores:
        fail("these folders have no core.properties")
    return names, cores


class Export:
    """The znodes of an export, by their path relative to /collections."""

    def __init__(self, file: str) -> None:
        self.file = file
        self.header, *znodes, self.end = map(json.loads, Path(file).read_text(encoding="utf-8").splitlines())
        if not self.header["root"].endswith("/collections") or not self.end.get("end") or self.end["denied"]:
            fail(f"{file} is not a complete export of Solr's /collections")
        self.znodes = {znode["path"]: znode for znode in znodes}

    def list_collections(self) -> set[str]:
        return {path.split("/")[1] for path in self.znodes if path != "/"}

    def read(self, path: str) -> bytes:
        znode = self.znodes.get(path, {})
        return base64.b64decode(znode["base64"]) if "base64" in znode else znode.get("data", "").encode()

    def write(self, path: str, data: bytes) -> None:
        """Sets the data of a znode. A new one gets the ACL of /collections."""
        model = self.znodes.get(path, self.znodes["/"])
        metadata = {field: model[field] for field in ["acl", "kind", "ttlMs", "stat"]}
        self.znodes[path] = {"path": path, "base64": base64.b64encode(data).decode(), **metadata}

    def create(self, path: str) -> None:
        if path not in self.znodes:
            self.write(path, b"")

    def remove_below(self, path: str) -> None:
        self.znodes = {other: znode for other, znode in self.znodes.items() if not other.startswith(f"{path}/")}

    def print(self) -> None:
        znodes = sorted(self.znodes.values(), key=lambda znode: znode["path"].split("/"))
        for line in [self.header, *znodes, {**self.end, "nodes": len(znodes)}]:
            print(json.dumps(line))


def read_lucene_release(commit: Path) -> tuple[int, ...]:
    """Returns the release that has written a file segments_N, or nothing if the file is damaged."""
    header = re.match(rb".{5}segments(.{4}).{16}(.)(.+)", commit.read_bytes(), re.DOTALL)
    if not header:
        return ()
    file_format, suffix_length, rest = header.groups()
    # The formats up to that of Lucene 5.2 do not name the release.
    if int.from_bytes(file_format, "big") < 6:
        return (5, 2)
    return tuple(rest[ord(suffix_length) :][:2])


def check_release(export: Export, cores: list[Core]) -> None:
    if any(f"/{name}/terms" in export.znodes for name in export.list_collections()):
        return
    # Up to release 8, Solr had the same numbers as its Lucene.
    commits = [file for core in cores for file in find_files(core.folder, "segments_*")]
    release = max(map(read_lucene_release, commits), default=())
    requirement = f"these steps need Solr {MIN_RELEASE[0]}.{MIN_RELEASE[1]} or later"
    if not release:
        report(f"warning: the release of Solr is unknown without the files segments_*, and {requirement}")
    elif release < MIN_RELEASE:
        fail(f"{requirement}, but an older release has written all these indexes")


def read_json(export: Export, path: str) -> Json:
    """Returns no fields if the znode is missing or empty."""
    data = export.read(path) or b"{}"
    try:
        return dict(json.loads(zlib.decompress(data) if data.startswith(b"x") else data))
    except (ValueError, TypeError, zlib.error):
        fail(f"{export.header['root']}{path} is damaged: restore or remove it, and export again")


def read_state(export: Export, name: str) -> Json | None:
    path = f"/{name}/state.json"
    state: Json | None = read_json(export, path).get(name)
    if state is None and export.read(path):
        fail(f"the state.json of {name} is damaged: restore or remove it, and export again")
    return state


def find_configset(export: Export, name: str, cores: list[Core]) -> str:
    """Returns the configset on which the collection's own znode and its cores agree."""
    stored = read_json(export, f"/{name}").get("configName")
    on_disks = {core.configset for core in cores if core.configset}
    candidates: set[str] = on_disks | {stored} if stored else on_disks
    if len(candidates) != 1:
        fail(
            f"the configset of {name} is unclear. ZooKeeper names {stored or 'none'}, and its cores name "
            f"{' and '.join(sorted(on_disks)) or 'none'}: write its state.json by hand, with the right configName"
        )
    return candidates.pop()


def hash_range(index: int, count: int) -> str:
    """Returns the range that the router compositeId gives to a shard of a new collection."""
    step = 0xFFFFFFFF // count + 1
    first = (index * step) & ~0xFFFF
    last = 0xFFFFFFFF if index == count - 1 else (((index + 1) * step) & ~0xFFFF) - 1
    return f"{first ^ 0x80000000:x}-{last ^ 0x80000000:x}"


def create_state(export: Export, name: str, cores: list[Core]) -> Json:
    if not cores:
        return {"shards": {}}
    found = {core.shard for core in cores}
    expected = [f"shard{number + 1}" for number in range(len(found))]
    if found != set(expected):
        fail(f"cannot derive {name} from its shards {', '.join(sorted(found))}: write its state.json by hand")
    configset = find_configset(export, name, cores)
    report(f"{name}: added, with {len(found)} shards and the configset {configset}")
    shards = {
        shard: {"range": hash_range(index, len(found)), "state": "active", "replicas": {}}
        for index, shard in enumerate(expected)
    }
    return {"configName": configset, "router": {"name": "compositeId"}, "shards": shards}


def check_ranges(name: str, shards: Json) -> None:
    """Solr would return a document twice if two active shards had its hash, and delete only one of the copies."""
    ranges = []
    for shard_name, shard in shards.items():
        if shard.get("range") and shard.get("state", "active") == "active":
            # The hashes are signed numbers.
            first, last = (int(bound, 16) ^ 0x80000000 for bound in shard["range"].split("-"))
            ranges.append((first, last, shard_name))
    ranges.sort()
    for (_, last, one), (first, _, other) in zip(ranges, ranges[1:]):
        if first <= last:
            fail(f'the ranges of {one} and {other} of {name} overlap: give the shard that was split "state":"inactive"')


def check_state(name: str, state: Json, cores: list[Core], node_names: set[str]) -> None:
    for shard in state["shards"].values():
        for replica in shard.setdefault("replicas", {}).values():
            node = replica["node_name"]
            if node not in node_names:
                fail(f"{name} had a replica on {node}: pass that node, with an empty folder if it is gone")
    for core in cores:
        if core.shard not in state["shards"]:
            fail(f"the range of {core.shard} of {name} is unknown: describe the split in its state.json by hand")
    check_ranges(name, state["shards"])
    if len({core.replica for core in cores}) < len(cores):
        fail(f"two cores of {name} have the same coreNodeName: move the outdated one off its node")


def find_last_number(replicas: Iterable[str]) -> int:
    return max((int(number) for replica in replicas for number in re.findall(r"\d+$", replica)), default=0)


def read_counter(export: Export, name: str) -> int:
    """Returns the last number that Solr has given to a replica."""
    return int.from_bytes(export.read(f"/{name}/counter"), "big")


def explain_risk(core: Core, shard_cores: list[Core], listed: Json, terms: Json, counter: int) -> str | None:
    """Returns why the user has to decide whether a core becomes a replica."""
    is_later = find_last_number([core.replica]) > max(counter, find_last_number(listed))
    if listed and core.replica not in listed and not is_later:
        return f"{core.name} is older than ZooKeeper's data, but is not listed there, so it was probably deleted."
    best_term = max((terms.get(replica, 0) for replica in listed), default=0)
    found_terms = [terms.get(other.replica, best_term) for other in shard_cores if other.can_lead()]
    if core.can_lead() and max(found_terms) < best_term:
        return f"{core.name} was behind a replica whose folder is missing. Check that the copies are complete."
    # Solr compares replicas by their transaction logs, and a replica that it has just copied has none.
    unlogged = [other.name for other in shard_cores if other.can_lead() and not other.has_log()]
    if unlogged and core.can_lead() and core.has_log():
        return f"{core.name} would overwrite {' and '.join(unlogged)}, because Solr prefers a transaction log."
    return None


def describe_both_sides(listed: Json, terms: Json, cores: list[Core]) -> list[str]:
    lines = ["  ZooKeeper lists:" if listed else "  ZooKeeper lists no replica."]
    for key, replica in listed.items():
        lines.append(f"    {replica['core']} on {replica['node_name']}, term {terms.get(key, 'unknown')}")
    lines.append("  The disks have:")
    for core in cores:
        lines.append(f"    {core.name} in {core.folder}, {'with' if core.has_log() else 'without'} a transaction log")
    return lines


def describe_conflicts(export: Export, name: str, state: Json, cores: list[Core], kept: set[str]) -> list[str]:
    lines = []
    counter = read_counter(export, name)
    for shard_name, shard in state["shards"].items():
        shard_cores = [core for core in cores if core.shard == shard_name]
        terms = read_json(export, f"/{name}/terms/{shard_name}")
        choices = []
        for core in shard_cores:
            risk = explain_risk(core, shard_cores, shard["replicas"], terms, counter)
            if risk and core.name not in kept:
                choices.append(f"  {risk}")
                choices.append("    If it is outdated, move its folder off its node and out of the copy.")
                choices.append(f"    If it is the best copy, pass --keep {shlex.quote(core.name)}")
        if choices:
            lines += [f"{shard_name} of {name}:", *describe_both_sides(shard["replicas"], terms, shard_cores), *choices]
    return lines


def describe_replica(core: Core, previous: Json) -> Json:
    properties = {key: value for key, value in previous.items() if key.startswith("property.")}
    location = {"node_name": core.node, "base_url": core.base_url}
    return {"core": core.name, "type": core.type, "state": "down", **location, **properties}


def set_replicas(shard: Json, cores: list[Core]) -> None:
    listed = shard["replicas"]
    previous = {(replica["core"], replica["node_name"]) for replica in listed.values()}
    current = {(core.name, core.node) for core in cores}
    for name, node in sorted(previous ^ current):
        report(f"{name} on {node}: {'added' if (name, node) in current else 'removed'}")
    shard["replicas"] = {core.replica: describe_replica(core, listed.get(core.replica, {})) for core in cores}


def raise_counter(export: Export, name: str, cores: list[Core]) -> None:
    """Keeps Solr from giving a new replica the number of an existing one."""
    counter = max(read_counter(export, name), find_last_number(core.replica for core in cores))
    export.write(f"/{name}/counter", counter.to_bytes(4, "big"))


def write_configset(export: Export, name: str, state: Json, cores: list[Core]) -> None:
    """Names the configset in the collection's own znode, because Solr 7 and 8 read it only from there."""
    properties = read_json(export, f"/{name}")
    if "configName" not in properties:
        properties["configName"] = state.get("configName") or find_configset(export, name, cores)
        export.write(f"/{name}", json.dumps(properties).encode())


def write_collection(export: Export, name: str, state: Json, cores: list[Core]) -> None:
    write_configset(export, name, state, cores)
    export.create(f"/{name}/terms")
    for shard_name, shard in state["shards"].items():
        shard_cores = [core for core in cores if core.shard == shard_name]
        if not shard_cores and shard.get("state", "active") == "active":
            report(f"warning: no node has a core of {shard_name} of {name}, so its documents are missing")
        set_replicas(shard, shard_cores)
        # Outdated terms can favour a replica that has since fallen behind. With equal ones, Solr compares the replicas.
        terms = {core.replica: 1 for core in shard_cores if core.can_lead()}
        export.write(f"/{name}/terms/{shard_name}", json.dumps(terms).encode())
    if str(state.pop("perReplicaState", False)).lower() == "true":
        report(f"{name}: perReplicaState is now off")
    export.remove_below(f"/{name}/state.json")
    export.write(f"/{name}/state.json", json.dumps({name: state}, indent=2).encode())
    raise_counter(export, name, cores)


def remove_collection(export: Export, name: str, state: Json) -> None:
    settings = json.dumps({key: value for key, value in state.items() if key != "shards"})
    report(f"{name}: removed, because no node has a core of it. {export.file} keeps its settings: {settings}")
    export.remove_below(f"/{name}")
    del export.znodes[f"/{name}"]


def parse_arguments() -> tuple[str, list[str], set[str]]:
    """Returns the file of the export, the nodes, and the cores to keep."""
    positional = []
    kept = set()
    arguments = iter(sys.argv[1:])
    for argument in arguments:
        if argument == "--keep":
            kept.add(next(arguments, ""))
        elif argument.startswith("--keep="):
            kept.add(argument.partition("=")[2])
        else:
            positional.append(argument)
    if len(positional) < 2 or "" in kept:
        sys.exit(__doc__)
    return positional[0], positional[1:], kept


def main() -> None:
    file, nodes, kept = parse_arguments()
    export = Export(file)
    node_names, all_cores = read_nodes(nodes)
    unknown = kept - {core.name for core in all_cores}
    if unknown:
        fail(f"no core is named {' or '.join(sorted(unknown))}")
    check_release(export, all_cores)
    collections = []
    conflicts = []
    for name in sorted(export.list_collections() | {core.collection for core in all_cores}):
        cores = [core for core in all_cores if core.collection == name]
        state = read_state(export, name) or create_state(export, name, cores)
        check_state(name, state, cores, node_names)
        conflicts += describe_conflicts(export, name, state, cores, kept)
        collections.append((name, state, cores))
    if conflicts:
        fail("\n".join(["the files do not show which cores are current. Choose, and repeat the script.", *conflicts]))
    for name, state, cores in collections:
        if cores:
            write_collection(export, name, state, cores)
        else:
            remove_collection(export, name, state)
    export.print()


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        fail(str(error))
