"""The page of the command line, from the tree of `--help`."""
import collections
import concurrent.futures
import functools
import itertools
import re
import textwrap
from collections.abc import Iterator

from manual.help_text import COMMANDS_TITLE, Help, read_help
from manual.markup import anchor_of, code_list, escaped, table

Entry = tuple[str, str]


def read_tree(program: str) -> dict[tuple[str, ...], Help]:
    """Every command by its words. One level of the tree is read at a time."""
    tree: dict[tuple[str, ...], Help] = {}
    level: list[list[str]] = [[]]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        while level:
            read = list(pool.map(functools.partial(read_help, program), level))
            tree |= {tuple(command.words): command for command in read}
            level = [[*command.words, name] for command in read for name in command.subcommands()]
    return tree


def options_of(command: Help) -> list[Entry]:
    return [entry for title in ("Positionals", "Options") for entry in command.lists.get(title, [])
            if entry[0] != "-h,--help"]


def option_table(options: list[Entry]) -> str:
    rows = []
    for tag, description in options:
        names, _, value = tag.partition(" ")
        rows.append([code_list(re.sub(r"\{\w+\}", "", names).split(",")), escaped(value), escaped(description)])
    return table(["argument", "value", "meaning"], rows)


def notes_of(command: Help) -> Iterator[str]:
    for paragraph in command.footer:
        for indented, lines in itertools.groupby(paragraph.split("\n"), lambda line: line.startswith(" ")):
            text = "\n".join(lines)
            yield textwrap.indent(textwrap.dedent(text), "    ") if indented else escaped(" ".join(text.split()))


def command_tables(command: Help) -> Iterator[str]:
    for title, entries in command.lists.items():
        if re.fullmatch(COMMANDS_TITLE, title):
            named = ((" ".join(["causeway", *command.words, name]), summary) for name, summary in entries)
            yield table([title.lower(), "what it does"],
                        [[f"[`{name}`](#{anchor_of(name)})", escaped(summary)] for name, summary in named])


def sections_below(parent: Help, tree: dict[tuple[str, ...], Help], common: list[Entry]) -> Iterator[str]:
    for name in parent.subcommands():
        command = tree[(*parent.words, name)]
        yield f"{'###' if parent.words else '##'} causeway {' '.join(command.words)}"
        yield escaped(command.summary.rstrip(".") + ".")
        yield f"    {command.usage.strip()}"
        options = options_of(command)
        if own := [entry for entry in options if entry not in common]:
            yield option_table(own)
        if shared := [entry[0].split()[0] for entry in options if entry in common]:
            yield f"It takes [the common options](#common-options) {code_list(shared)}."
        yield from command_tables(command)
        if command.footer != parent.footer:
            yield from notes_of(command)
        yield from sections_below(command, tree, common)


def page(program: str) -> str:
    tree = read_tree(program)
    top = tree[()]
    uses = collections.Counter(entry for command in tree.values() for entry in options_of(command))
    common = [entry for entry, count in uses.items() if count > len(tree) / 5]
    return "\n\n".join(["## Commands", *command_tables(top), *notes_of(top),
                        "## Common options", "The program takes these options with every command.",
                        option_table(options_of(top)), "Many commands take these too.", option_table(common),
                        *sections_below(top, tree, common)])
