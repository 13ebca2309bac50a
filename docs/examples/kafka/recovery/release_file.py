"""Writes and reads release-topics.sh, which the user edits, and the copy of the listings next to it."""

import re
import shlex
from pathlib import Path
from typing import Dict, List, NamedTuple

from .cli import reject
from .listings import Listing, Topics, format_listing, group_replicas, list_replicas, parse_listing
from .settings import Settings, format_settings

RELEASE_FILE = Path("release-topics.sh")
RELEASE_SCRIPT = Path(__file__).resolve().parent.parent / "release.py"
HEADER = f"""\
# release.py reads the commands below, and runs those that delete no more than the brokers' folders explain.
exec python3 {shlex.quote(str(RELEASE_SCRIPT))} "$0" "$@"

# Correct the values after --add-config. A line that starts with # leaves its topic on hold.
"""
COMMAND = 'kafka-configs.sh "$@" --alter --entity-type topics --entity-name '
IGNORED_LINE = re.compile(r"$|#|set -e$|exec ")
SETTING = re.compile(r"([\w.]+)=(\[[^]]*]|[^,]*)(?:,|$)")


class Release(NamedTuple):
    """The command that ends the hold of a topic."""

    topic: str
    added: Settings
    deleted: List[str]
    is_enabled: bool

    def list_options(self) -> List[str]:
        deleted = ",".join(key for key in self.deleted if key not in self.added)
        options = ["--add-config", format_settings(self.added)] if self.added else []
        return options + (["--delete-config", deleted] if deleted else [])


def format_line(release: Release) -> str:
    command = COMMAND + " ".join(map(shlex.quote, [release.topic, *release.list_options()]))
    return f"{command}\n" if release.is_enabled else f"# {command}\n"


def parse_line(line: str) -> Release:
    if not line.lstrip("# ").startswith(COMMAND):
        raise ValueError(f"it does not start with {COMMAND.strip()}")
    topic, *words = shlex.split(line.partition(COMMAND)[2], comments=True)
    added: Settings = {}
    deleted = []
    for option, text in zip(words[::2], [*words[1::2], ""]):
        if option == "--add-config" and text and not SETTING.sub("", text):
            added.update((key, value.strip("[]")) for key, value in SETTING.findall(text))
        elif option == "--delete-config" and text and "=" not in text:
            deleted += text.split(",")
        else:
            raise ValueError("expected --add-config KEY=VALUE,KEY=[A,B] or --delete-config KEY,KEY")
    return Release(topic, added, deleted, is_enabled=not line.startswith("#"))


def read_releases(file: Path) -> Dict[str, Release]:
    releases: Dict[str, Release] = {}
    for number, line in enumerate(map(str.strip, file.read_text().splitlines()), 1):
        try:
            release = parse_line(line)
        except ValueError as error:
            if IGNORED_LINE.match(line):
                continue
            reject(f"Correct line {number} of {file}: {error}")
        earlier = releases.get(release.topic)
        if not earlier or not earlier.is_enabled:
            releases[release.topic] = release
        elif release.is_enabled:
            reject(f"{file} has two lines for {release.topic}. Remove one.")
    return releases


def read_saved_folders(file: Path) -> Topics:
    saved = file.with_suffix(".jsonl")
    return group_replicas(list_replicas([parse_listing(line, saved) for line in saved.read_text().splitlines()]))


def replace_file(file: Path, text: str) -> None:
    unfinished = file.with_suffix(".part")
    unfinished.write_text(text)
    unfinished.replace(file)


def save_releases(releases: List[Release], listings: List[Listing], topics: Topics) -> None:
    documents = "".join(format_listing(listing, topics) + "\n" for listing in listings)
    replace_file(RELEASE_FILE.with_suffix(".jsonl"), documents)
    replace_file(RELEASE_FILE, HEADER + "".join(map(format_line, releases)))
