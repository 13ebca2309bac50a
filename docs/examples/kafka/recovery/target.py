"""Makes sure that the operator knows which ZooKeeper is corrected. A local copy has the same znodes as the original."""

import sys
from typing import List

from .cli import reject

TARGET_FLAGS = ("--cluster", "--connect", "--docker", "--kube")


def confirm_target(name: str, zkd_options: List[str]) -> None:
    """Asks about a ZooKeeper that the command line does not select. Without a terminal, only warns."""
    if any(option.partition("=")[0] in TARGET_FLAGS for option in zkd_options):
        return
    advice = f'To select the ZooKeeper of the brokers, pass one of {", ".join(TARGET_FLAGS)} after "--".'
    if not (sys.stdin.isatty() and sys.stderr.isatty()):
        print(f"WARNING: the command line names no ZooKeeper, so this run uses {name}. {advice}", file=sys.stderr)
        return
    print(f"The command line names no ZooKeeper. Do the brokers use {name}? [y/N] ", end="", file=sys.stderr)
    sys.stderr.flush()
    if sys.stdin.readline().strip().lower() not in ("y", "yes"):
        reject(advice)
