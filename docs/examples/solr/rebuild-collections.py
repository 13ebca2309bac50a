#!/usr/bin/env python3
"""Makes an export of Solr's /collections match the cores on the disks of its nodes. See docs/solr.md.

Usage: rebuild-collections.py EXPORT URL=FOLDER... >CORRECTED-EXPORT

Pass every node: its URL, such as http://solr1:8983, and its Solr home or a copy of that.
The script only reads files. It lists its changes on stderr.
"""
import base64
import json
import re
import sys
import zlib
from pathlib import Path
from urllib.parse import urlsplit


def report(message):
    print(message, file=sys.stderr)


def fail(message):
    sys.exit(f"error: {message}")


def read_properties(file):
    lines = file.read_text(encoding="utf-8").splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line and not line.startswith("#"))


def read_nodes(arguments):
    """Returns the names of the nodes, and the properties of their cores."""
    names = set()
    cores = []
    for argument in arguments:
        url, _, folder = argument.partition("=")
        address = urlsplit(url)
        if not address.netloc or not folder or not Path(folder).is_dir():
            fail(f"{argument} is not a URL and an existing folder, as in http://solr1:8983=copies/solr1")
        node = {"node_name": f"{address.netloc}_solr", "base_url": f"{address.scheme}://{address.netloc}/solr"}
        names.add(node["node_name"])
        for file in sorted(Path(folder).rglob("core.properties")):
            cores.append({**read_properties(file), "node": node, "folder": file.parent})
    if not cores:
        fail("these folders have no core.properties")
    return names, cores


class Export:
    """The znodes of an export, by their path relative to /collections."""

    def __init__(self, file):
        self.header, *znodes, self.end = map(json.loads, Path(file).read_text(encoding="utf-8").splitlines())
        if not self.header["root"].endswith("/collections") or not self.end.get("end") or self.end["denied"]:
            fail(f"{file} is not a complete export of Solr's /collections")
        self.znodes = {znode["path"]: znode for znode in znodes}

    def list_collections(self):
        return {path.split("/")[1] for path in self.znodes if path != "/"}

    def read(self, path):
        znode = self.znodes.get(path, {})
        return base64.b64decode(znode["base64"]) if "base64" in znode else znode.get("data", "").encode()

    def write(self, path, data):
        """Sets the data of a znode. A new one gets the ACL of /collections."""
        model = self.znodes.get(path, self.znodes["/"])
        metadata = {field: model[field] for field in ["acl", "kind", "ttlMs", "stat"]}
        self.znodes[path] = {"path": path, "base64": base64.b64encode(data).decode(), **metadata}

    def create(self, path):
        if path not in self.znodes:
            self.write(path, b"")

    def remove_below(self, path):
        self.znodes = {other: znode for other, znode in self.znodes.items() if not other.startswith(f"{path}/")}

    def print(self):
        znodes = sorted(self.znodes.values(), key=lambda znode: znode["path"].split("/"))
        for line in [self.header, *znodes, {**self.end, "nodes": len(znodes)}]:
            print(json.dumps(line))


def read_state(export, name):
    data = export.read(f"/{name}/state.json")
    if not data:
        return None
    try:
        return json.loads(zlib.decompress(data) if data.startswith(b"x") else data)[name]
    except (ValueError, KeyError, zlib.error):
        fail(f"the state.json of {name} is damaged: restore or remove it, and export again")


def hash_range(index, count):
    """Returns the range that the router compositeId gives to a shard of a new collection."""
    step = 0xFFFFFFFF // count + 1
    first = (index * step) & ~0xFFFF
    last = 0xFFFFFFFF if index == count - 1 else (((index + 1) * step) & ~0xFFFF) - 1
    return f"{first ^ 0x80000000:x}-{last ^ 0x80000000:x}"


def create_state(name, cores):
    if not cores:
        return {"shards": {}}
    found = {core["shard"] for core in cores}
    expected = [f"shard{number + 1}" for number in range(len(found))]
    configsets = [core["collection.configName"] for core in cores if "collection.configName" in core]
    if found != set(expected) or not configsets:
        fail(f"cannot derive {name} from its shards {', '.join(sorted(found))}: write its state.json by hand")
    report(f"{name}: added, with {len(found)} shards and the configset {configsets[0]}")
    shards = {
        shard: {"range": hash_range(index, len(found)), "state": "active", "replicas": {}}
        for index, shard in enumerate(expected)
    }
    return {"configName": configsets[0], "router": {"name": "compositeId"}, "shards": shards}


def check_ranges(name, shards):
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


def check_state(name, state, cores, node_names):
    for shard in state["shards"].values():
        for replica in shard.setdefault("replicas", {}).values():
            node = replica["node_name"]
            if node not in node_names:
                fail(f"{name} had a replica on {node}: pass that node, with an empty folder if it is gone")
    for core in cores:
        if core["shard"] not in state["shards"]:
            fail(f"the range of {core['shard']} of {name} is unknown: describe the split in its state.json by hand")
    check_ranges(name, state["shards"])
    if len({core["coreNodeName"] for core in cores}) < len(cores):
        fail(f"two cores of {name} have the same coreNodeName: move the outdated one off its node")


def can_lead(core):
    return core.get("replicaType") != "PULL"


def warn_about_election(cores):
    """Solr compares replicas by their transaction logs, and a replica that it has just copied has none."""
    candidates = [core for core in cores if can_lead(core)]
    logged = [core["name"] for core in candidates if any(core["folder"].rglob("tlog.*"))]
    for core in candidates:
        if logged and core["name"] not in logged:
            report(f"warning: {core['name']} has no transaction log, so Solr will prefer {' or '.join(logged)}")


def describe_replica(core):
    return {"core": core["name"], "type": core.get("replicaType", "NRT"), "state": "down", **core["node"]}


def set_replicas(shard, cores):
    previous = {(replica["core"], replica["node_name"]) for replica in shard["replicas"].values()}
    current = {(core["name"], core["node"]["node_name"]) for core in cores}
    for core, node in sorted(previous ^ current):
        report(f"{core} on {node}: {'added' if (core, node) in current else 'removed'}")
    shard["replicas"] = {core["coreNodeName"]: describe_replica(core) for core in cores}


def raise_counter(export, name, cores):
    """Keeps Solr from giving a new replica the number of an existing one."""
    numbers = [int(number) for core in cores for number in re.findall(r"\d+$", core["coreNodeName"])]
    counter = int.from_bytes(export.read(f"/{name}/counter"), "big")
    export.write(f"/{name}/counter", max([counter, *numbers]).to_bytes(4, "big"))


def write_collection(export, name, state, cores):
    export.create(f"/{name}")
    export.create(f"/{name}/terms")
    for shard_name, shard in state["shards"].items():
        shard_cores = [core for core in cores if core["shard"] == shard_name]
        if not shard_cores and shard.get("state", "active") == "active":
            report(f"warning: no node has a core of {shard_name} of {name}, so its documents are missing")
        set_replicas(shard, shard_cores)
        warn_about_election(shard_cores)
        # Outdated terms can favour a replica that has since fallen behind. With equal ones, Solr compares the replicas.
        terms = {core["coreNodeName"]: 1 for core in shard_cores if can_lead(core)}
        export.write(f"/{name}/terms/{shard_name}", json.dumps(terms).encode())
    if str(state.pop("perReplicaState", False)).lower() == "true":
        report(f"{name}: perReplicaState is now off")
    export.remove_below(f"/{name}/state.json")
    export.write(f"/{name}/state.json", json.dumps({name: state}, indent=2).encode())
    raise_counter(export, name, cores)


def main(file, *nodes):
    export = Export(file)
    node_names, all_cores = read_nodes(nodes)
    for name in sorted(export.list_collections() | {core["collection"] for core in all_cores}):
        cores = [core for core in all_cores if core["collection"] == name]
        state = read_state(export, name) or create_state(name, cores)
        check_state(name, state, cores, node_names)
        if cores:
            write_collection(export, name, state, cores)
        else:
            report(f"{name}: removed, because no node has a core of it")
            export.remove_below(f"/{name}")
            del export.znodes[f"/{name}"]
    export.print()


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
