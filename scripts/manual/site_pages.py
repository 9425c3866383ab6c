"""Turns the repository's pages, which are written for GitHub, into the sources and the navigation of the site."""
import os
import re
from collections.abc import Iterator
from typing import Any
from urllib.parse import unquote

from manual.markup import DOCS, ROOT, title_of

# The pages at the top of the repository, with their places in the site and their titles in its navigation.
OUTSIDE = {"README.md": ("start/introduction.md", "Introduction"),
           "CHANGELOG.md": ("reference/changelog.md", "Changelog"),
           "ARCHITECTURE.md": ("internals/architecture.md", "Architecture"),
           "CONTRIBUTING.md": ("internals/contributing.md", "Contributing")}
SECTIONS = {"start": "Getting started", "concepts": "Concepts", "devices": "Devices", "apps": "Applications",
            "rules": "Rules", "operate": "Operations", "reference": "Reference", "internals": "Internals"}
BELOW_INTERNALS = {"formats": "Formats", "decisions": "Decisions", "bench": "Benchmarks"}
CODE = r"^ *```(?s:.*?)^ *```|`[^`\n]+`"
LINK = r"(?P<image>!?)\[(?P<text>(?:[^][`]|`[^`\n]*`)*)\]\((?P<path>[^)\s#]*)(?P<anchor>#[^)\s]*)?\)"
ITEM = re.compile(r"( *)([-*]|\d+\.) +")


def places() -> dict[str, str]:
    """Where each file stands in the site, by its path in the repository."""
    files = (file for file in sorted(DOCS.rglob("*"))
             if file.is_file() and not {"node_modules", "__pycache__"} & set(file.relative_to(DOCS).parts))
    return ({str(file.relative_to(ROOT)): str(file.relative_to(DOCS)) for file in files}
            | {name: place for name, (place, _) in OUTSIDE.items()})


def target_of(page: str, path: str) -> str:
    return os.path.normpath(os.path.join(os.path.dirname(page), unquote(path)))


def with_site_links(page: str, text: str, placed: dict[str, str]) -> str:
    """The site has no sources, so a link to a source file or a folder becomes its text, followed by its path."""
    def replace(link: re.Match[str]) -> str:
        if not link["path"] or re.match(r"\w+:", link["path"]):
            return link[0]
        target = target_of(page, link["path"])
        if place := placed.get(target) or placed.get(f"{target}/README.md"):
            path = os.path.relpath(place, os.path.dirname(placed[page]) or ".")
            return f"{link['image']}[{link['text']}]({path}{link['anchor'] or ''})"
        if not (ROOT / target).exists():
            return link[0]  # It is reported with the other broken links.
        return link["text"] if target in link["text"] else f"{link['text']} (`{target}`)"
    return re.sub(f"{CODE}|{LINK}", replace, text, flags=re.MULTILINE)


def block_kind(line: str) -> str:
    return "item" if ITEM.match(line) else "row" if line.startswith("|") else "text" if line else ""


def for_python_markdown(text: str) -> Iterator[str]:
    """Unlike GitHub, it needs a blank line before a list or a table, and four spaces for each level of a list."""
    margins: list[int] = []  # the column in which the text of each open item begins
    before, fenced = "", False
    for line in re.sub(r"(?m)^<!--.*-->$", "", text).split("\n"):
        content = line.lstrip(" ")
        indent = len(line) - len(content)
        kind, in_list = block_kind(content), bool(margins)
        if content and not fenced and (kind != "text" or not before or content.startswith("#")):
            margins = [margin for margin in margins if margin <= indent]
        extra = max(0, indent - (margins[-1] if margins else 0))
        if content.startswith("```"):
            fenced = not fenced
        elif fenced or extra >= 4:
            kind = "code" if content else ""
        elif kind == "item" and before == "text" and not in_list and re.match(r"(?!1\.)\d", content):
            kind = "text"  # a sentence that goes on with a number
        elif kind == "text" and before == "item":
            kind = "item"
        elif kind in ("item", "row") and before not in ("", kind) or (before == "row" and kind == "text"):
            yield ""
        if kind == "row":
            content = re.sub(r"`[^`]+`", lambda code: code[0].replace(r"\|", "|"), content)
        yield " " * (4 * len(margins) + (extra if fenced or kind == "code" else 0)) + content if content else ""
        if kind == "item" and (item := ITEM.match(line)):
            margins.append(item.end())
        before = kind


def source_of(page: str, placed: dict[str, str]) -> str:
    return "\n".join(for_python_markdown(with_site_links(page, (ROOT / page).read_text(encoding="utf-8"), placed)))


def label_of(page: str) -> str:
    """What the navigation calls a page."""
    if page in OUTSIDE:
        return OUTSIDE[page][1]
    return title_of(ROOT / page).replace("`", "").replace("The HTTP API of ", "API: ")


def pages_in(folder: str, placed: dict[str, str]) -> list[Any]:
    """In the order in which the folder's README or the manual's index links to them, and then by name."""
    order = [target_of(index, link["path"]) for index in (f"docs/{folder}/README.md", "docs/README.md")
             if index in placed for link in re.finditer(LINK, (ROOT / index).read_text(encoding="utf-8"))]
    order = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", f"docs/{folder}/README.md", *order]
    own = [page for page, place in placed.items() if place.startswith(f"{folder}/") and place.endswith(".md")]
    own.sort(key=lambda page: (order.index(page) if page in order else len(order), page in OUTSIDE, page))
    return [{label_of(page): placed[page]} for page in own]


def navigation(placed: dict[str, str]) -> list[Any]:
    sections = {title: pages_in(folder, placed) for folder, title in SECTIONS.items()}
    sections["Internals"] += [{title: pages_in(folder, placed)} for folder, title in BELOW_INTERNALS.items()]
    return [{"Home": "README.md"}, *({title: pages} for title, pages in sections.items())]
