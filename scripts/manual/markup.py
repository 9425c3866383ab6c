"""The pieces of Markdown that the generated pages share."""
import re
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"


class Incomplete(Exception):
    """The sources lack something that the manual needs. The text says what to add, and where."""


def anchor_of(heading: str) -> str:
    """As GitHub makes it."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def title_of(page: Path) -> str:
    return str(re.findall(r"^# +(.*)", page.read_text(encoding="utf-8") + f"\n# {page.stem}", re.MULTILINE)[0])


def escaped(text: str) -> str:
    """Plain text as Markdown. What stands in backticks stays code."""
    parts = re.split(r"(`[^`]+`)", text)
    parts[::2] = [re.sub(r"([\\*\[]|(?<!\w)_)", r"\\\1", part).replace("<", "&lt;") for part in parts[::2]]
    return "".join(parts)


def code_list(words: Iterable[str]) -> str:
    return ", ".join(f"`{word}`" for word in words)


def table(heads: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in (heads, *rows)]
    return "\n".join([lines[0], "|---" * len(heads) + "|", *lines[1:]])
