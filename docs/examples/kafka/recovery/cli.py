"""What the command lines and the messages of the scripts share."""

import argparse
import os
import sys
import time
from typing import List, NoReturn


def reject(reason: str) -> NoReturn:
    sys.exit(f"Nothing was changed. {reason}")


def add_dry_run(parser: argparse.ArgumentParser) -> None:
    is_set = os.environ.get("ZKD_DRY_RUN", "").lower() not in ("", "0", "false", "no", "off")
    parser.add_argument("--dry-run", action="store_true", default=is_set, help="only show what would change")


def split_names(values: List[str]) -> List[str]:
    """Returns the names of a flag that can be repeated, and takes a list with commas."""
    return [name for value in values for name in value.split(",")]


def format_time(milliseconds: int) -> str:
    return time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(milliseconds // 1000))
