"""Reads what `causeway COMMAND --help` prints, for the man pages and for the manual."""
import dataclasses
import re
import subprocess
import textwrap

# The column in which CLI11 begins the description of an option.
HELP_COLUMN = 30
# The title of a list of commands. The top level has several, such as "Commands for devices".
COMMANDS_TITLE = "Subcommands|Commands .*"


@dataclasses.dataclass
class Help:
    words: list[str]
    summary: str
    usage: str
    lists: dict[str, list[tuple[str, str]]]  # by their titles: Positionals, Options, and those of commands
    footer: list[str]  # paragraphs

    def subcommands(self) -> list[str]:
        return [name for title, pairs in self.lists.items() if re.fullmatch(COMMANDS_TITLE, title) for name, _ in pairs]


def entries(lines: list[str]) -> list[tuple[str, str]]:
    found: list[tuple[str, str]] = []
    for line, following in zip(lines, lines[1:] + [""]):
        if line.startswith(" " * HELP_COLUMN):
            found[-1] = (found[-1][0], f"{found[-1][1]} {line.strip()}".strip())
        elif line[HELP_COLUMN - 1:HELP_COLUMN] != " " or (following.startswith("   ") and "  " not in line.strip()):
            found.append((line.strip(), ""))
        else:
            found.append((line[:HELP_COLUMN].strip(), line[HELP_COLUMN:]))
    return found


def without_groups(text: str) -> str:
    """Puts the options of a group among the others, each with what the group demands."""
    def flatten(group: re.Match[str]) -> str:
        members = entries(textwrap.indent(textwrap.dedent(group["options"]), "  ").splitlines())
        names = ", ".join(re.split("[ ,]", tag)[0] for tag, _ in members)
        demand = " ".join(group["demand"].split()).replace("the following options", names)
        return "".join(f"  {tag}\n{' ' * HELP_COLUMN}{description} {demand}\n" for tag, description in members)
    return re.sub(r"\[Option Group: .*\n(?P<demand>(?: .*\n)*?)  Options:\n(?P<options>(?:    .*\n)+)", flatten, text)


def read_help(program: str, words: list[str]) -> Help:
    text = subprocess.check_output([program, *words, "--help"], encoding="utf-8")
    head, *paragraphs = re.split(r"\n\n+", without_groups(text).strip())
    summary, usage = head.split("Usage: ")
    read = Help(words, " ".join(summary.split()), usage, {}, [])
    for paragraph in paragraphs:
        title, *lines = paragraph.split("\n")
        if re.fullmatch(f"(Positionals|Options|{COMMANDS_TITLE}):", title):
            read.lists[title[:-1]] = entries(lines)
        else:
            read.footer += re.split(r"\n(?=Example|Exit )", paragraph)
    return read
