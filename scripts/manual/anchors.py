"""A hook of MkDocs, which gives headings the anchors that GitHub gives them."""
import collections
from typing import Any

from manual.markup import anchor_of


def on_page_markdown(markdown: str, config: Any, **_: object) -> str:
    seen: collections.Counter[str] = collections.Counter()

    def slugify(heading: str, separator: str) -> str:
        anchor = anchor_of(heading)
        seen[anchor] += 1
        return anchor if seen[anchor] == 1 else f"{anchor}{separator}{seen[anchor] - 1}"

    config["mdx_configs"]["toc"]["slugify"] = slugify
    return markdown
