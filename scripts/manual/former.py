"""The names that the manual's pages had before version 1.19.

Usage: python3 -m manual.former FOLDER, which adds a symbolic link for each name to an installed copy of docs/.
"""
import sys
from pathlib import Path

LIST = Path(__file__).with_name("former_pages.txt")


def former_pages() -> dict[str, str]:
    """Today's page for each former name, both below docs/."""
    rows = (line.split() for line in LIST.read_text().splitlines() if not line.startswith("#"))
    return {former: page for former, page in rows}


def link_former_pages(docs: Path) -> None:
    for former, page in former_pages().items():
        if not (docs / page).is_file():
            sys.exit(f"{LIST} names {page}, and there is no such page: name the page that has its subject now")
        (docs / former).unlink(missing_ok=True)  # An earlier installation has the page itself there.
        (docs / former).symlink_to(page)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    link_former_pages(Path(sys.argv[1]))
