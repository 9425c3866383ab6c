"""The options that several modes have."""
import argparse
import json
import os
import shutil
from pathlib import Path
from typing import Callable

ROOT = Path(__file__).resolve().parents[2]
RELEASE = str(ROOT / "build/release/causeway")


class WrongUsage(Exception):
    """Options that do not go together."""


class Help(argparse.RawDescriptionHelpFormatter, argparse.ArgumentDefaultsHelpFormatter):
    def _get_help_string(self, action: argparse.Action) -> str | None:
        return super()._get_help_string(action) if action.default else action.help


def count(word: str) -> int:
    if not word.replace("_", "").isdecimal() or int(word) < 1:
        raise argparse.ArgumentTypeError(f"'{word}' is not a whole number of 1 or more")
    return int(word)


def program(word: str) -> str:
    return os.path.abspath(word if os.path.isfile(word) else shutil.which(word) or word)


def some_of(*known: str) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(known):
            raise argparse.ArgumentTypeError(f"'{text}': choose from {', '.join(known)}, with commas between them")
        return text.split(",")
    return parse


def folder(word: str) -> Path:
    if not os.path.isdir(word):
        raise argparse.ArgumentTypeError(f"there is no folder {word}: make it, or name another")
    return Path(word)


def new_file(word: str) -> Path:
    """Refuses before a long run what could not be written after it."""
    folder(str(Path(word).parent))
    return Path(word)


class _Program(argparse.Action):
    def __call__(self, parser: object, namespace: argparse.Namespace, value: object, flag: object = None) -> None:
        if value:
            namespace.program = value


def add_program(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--program", type=program, default=RELEASE, help="a Release build of causeway")
    parser.add_argument("PROGRAM", nargs="?", type=program, action=_Program, help="the same as --program")


def add_generator(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--generator", type=program, help="its `bench` makes all the load (default: --program)")


def generator(options: argparse.Namespace) -> str:
    return str(options.generator or options.program)


def add_work_dir(parser: argparse.ArgumentParser, *aliases: str, default: str | None = ".") -> None:
    parser.add_argument("--work-dir", *aliases, type=folder, default=default,
                        help="where data goes: a real disk, not tmpfs" + ("" if default else " (default: $TMPDIR)"))


def add_output(parser: argparse.ArgumentParser, *aliases: str, form: str = "JSON") -> None:
    parser.add_argument("--output", *aliases, type=new_file, metavar="FILE", help=f"also write the figures as {form}")


def write_json(options: argparse.Namespace, figures: object) -> None:
    if options.output:
        options.output.write_text(json.dumps(figures, indent=1) + "\n")
