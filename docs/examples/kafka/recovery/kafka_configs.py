"""Reads and changes the settings of running brokers through kafka-configs.sh."""

import re
import subprocess
from typing import Dict, List

from .cli import reject
from .release_file import Release
from .settings import Settings

HEADING = re.compile(r"\w+ configs for \w+ (.+) are:")
ENTRY = re.compile(r"\s+([\w.]+)=(.*?) sensitive=")


class KafkaConfigsError(Exception):
    pass


class KafkaConfigs:
    def __init__(self, command: List[str]) -> None:
        self.command = command

    def run(self, *arguments: str) -> str:
        try:
            output = subprocess.check_output([*self.command, *arguments], stderr=subprocess.STDOUT)
        except FileNotFoundError:
            reject(f"{self.command[0]} was not found. Add Kafka's bin to PATH, or pass --kafka-configs COMMAND.")
        except subprocess.CalledProcessError as error:
            lines = error.output.decode(errors="replace").splitlines()
            message = "\n".join(line for line in lines if not line.startswith("\t"))
            raise KafkaConfigsError(f"{self.command[0]} exited with {error.returncode}:\n{message}") from error
        return output.decode(errors="replace")

    def describe(self, entity_type: str, *options: str) -> Dict[str, Settings]:
        """Returns the settings by the name of each topic, or by the id of each running broker."""
        try:
            output = self.run("--describe", "--entity-type", entity_type, *options)
        except KafkaConfigsError as error:
            reject(f"{error}\nThis step needs running brokers, and kafka-configs.sh of Kafka 2.5.1 or later.")
        entities: Dict[str, Settings] = {}
        settings: Settings = {}
        for line in output.splitlines():
            heading = HEADING.match(line)
            entry = ENTRY.match(line)
            if heading:
                settings = entities.setdefault(heading[1], {})
            elif entry and entry[2] != "null":
                settings[entry[1]] = entry[2]
        return entities

    def alter(self, release: Release) -> None:
        self.run("--alter", "--entity-type", "topics", "--entity-name", release.topic, *release.list_options())
