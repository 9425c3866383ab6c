"""The names by which scripts and programs use a release, as the lines of test/released/interfaces.txt."""
import re
import subprocess
from pathlib import Path
from typing import Iterator

ROOT = Path(__file__).resolve().parents[2]
LIST = ROOT / "test/released/interfaces.txt"
METHOD = "GET|POST|PUT|PATCH|DELETE"
WHOLE_PATH = r"/(?:v1/|healthz|livez|readyz|metrics|sqs)"
FLAG = r"--?[a-z][a-z0-9-]*"
# The pages for users.
MANUAL = r"docs/(?:(?:start|concepts|devices|apps|rules|operate|reference)/)?[^/]*\.md"
# These pages list every route, as scripts/reference has read it from the program.
API_PAGES = r"docs/reference/\w+-api\.md"
METRIC_SOURCES = r"(?!rules/destination/)(?:gateway|rules|cluster)/.*\.cc"
METRIC = r'"(?:# TYPE )?(causeway_\w+)'


def listed() -> list[str]:
    return [line for line in LIST.read_text().splitlines() if line and not line.startswith("#")]


def _git(*words: str) -> str:
    return subprocess.check_output(["git", "-C", ROOT, *words], text=True)


def _files(commit: str, pattern: str) -> list[str]:
    """The text of each file whose path matches."""
    return [_git("show", f"{commit}:{path}") for path in _git("ls-tree", "-r", "--name-only", commit).splitlines()
            if re.fullmatch(pattern, path)]


def commands_in_help(program: str, *command: str) -> Iterator[str]:
    """Every command from this one down, with its flags."""
    text = subprocess.check_output([program, *command, "--help"], text=True)
    if command:
        yield " ".join(["command", *command])
    for names in re.findall(r"^ {2,4}(-\S+)", text, re.MULTILINE):
        yield from (" ".join(["flag", *command, flag]) for flag in re.findall(FLAG, names)
                    if flag not in ("-h", "--help"))
    # The top level has several lists, such as "Commands for devices:".
    below = "".join(re.findall(r"^(?:Subcommands|Commands .*):\n((?:.+\n)+)", text, re.MULTILINE))
    for word in re.findall(r"^  ([a-z][\w-]*)", below, re.MULTILINE):
        yield from commands_in_help(program, *command, word)


def _routes_in_row(cell: str, base: str) -> Iterator[str]:
    """Of a cell such as "`GET`, `PUT /v1/a/{id}`; `POST …/enable`, `/disable`". Its paths may be below `base`."""
    methods: list[str] = []
    path, used = base, False
    for method, part in re.findall(rf"`({METHOD})? ?(…?/[^`? ]*)?[^`]*`", cell):
        if method:
            methods, used = [*([] if used else methods), method], False
        if not part:
            continue
        if re.match(WHOLE_PATH, part):
            path = part
        elif part.startswith("…") and not cell.startswith("`POST …"):
            path = (path.rpartition("/")[0] if used else path) + part[1:]
        elif part.startswith("/") and path:
            path = (base or path.rpartition("/")[0]) + part
        else:
            return
        used = True
        yield from (f"route {one} {path}" for one in methods if not path.endswith("…"))
    if base and not used:
        yield from (f"route {one} {base}" for one in methods)


def routes_in(page: str) -> Iterator[str]:
    for method, path in re.findall(rf"(?:`|^    )({METHOD}) ({WHOLE_PATH}[\w/{{}}.-]*)[`?\s]", page, re.MULTILINE):
        if not re.match(r"/v1/(queues|streams|consumer-groups)/\w", path):  # an example of what a table has
            yield f"route {method} {path}"
    for head, rows in re.findall(r"^(\|.*)\n\|[-|]+\n((?:\|.*\n)+)", page, re.MULTILINE):
        base = "".join(re.findall(r"below `(/v1/[^`]*)`", head))
        for row in rows.splitlines():
            yield from _routes_in_row(row.split("|")[1].strip(), base)


def routes_listed_in(api_page: str) -> list[str]:
    return [f"route {one}" for one in re.findall(rf"^\| `((?:{METHOD}) /\S+)` \| \[", api_page, re.MULTILINE)]


def write(commit: str, program: str) -> None:
    """Replaces the list with the names of this release."""
    [configuration] = _files(commit, r"docs/reference/configuration\.md")
    code = "\n".join(_files(commit, METRIC_SOURCES))
    names = {*commands_in_help(program),
             *(route for page in _files(commit, API_PAGES) for route in routes_listed_in(page)),
             *(f"key {key}" for key in re.findall(r"^\| `([a-z][^`]*)` \|", configuration, re.MULTILINE)),
             *(f"metric {name}" for name in re.findall(METRIC, code))}
    head = f"# The commands, flags, configuration keys, routes and metrics of the release {commit} (README.md)."
    LIST.write_text("\n".join([head, *sorted(names), ""]))
