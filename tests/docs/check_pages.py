#!/usr/bin/env python3
"""Checks the manual as a whole: its links and anchors, its index, and the README's figures."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
README = ROOT / "README.md"
INDEX = ROOT / "docs/README.md"
PAGES = sorted((ROOT / "docs").glob("*.md"))


def prose(page: Path) -> str:
    """The page without code blocks, in which `#` starts a comment and brackets are not links."""
    return re.sub(r"^```.*?^```$|^    [^\n]*", "", page.read_text(encoding="utf-8"), flags=re.MULTILINE | re.DOTALL)


def anchors(page: Path) -> set[str]:
    headings = re.findall(r"^#+ (.*)", prose(page), flags=re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page: Path) -> Iterator[tuple[Path, str]]:
    """Yields the file and anchor of each link within the repository."""
    for target in re.findall(r"\]\(([^)]+)\)", re.sub(r"`[^`]*`", "", prose(page))):
        if "://" not in target:
            path, _, anchor = target.partition("#")
            yield ((page.parent / path).resolve() if path else page), anchor


def table_figures(text: str) -> set[str]:
    """The numbers in the table rows of `text`."""
    rows = "\n".join(line for line in text.splitlines() if line.startswith("|"))
    return set(re.findall(r"\b\d+(?:[,.]\d+)*\b", rows))


def problems() -> Iterator[str]:
    for page in [README, *PAGES]:
        for file, anchor in links(page):
            if not file.exists() or (anchor and anchor not in anchors(file)):
                yield f"{page.relative_to(ROOT)}: broken link to {file.name}#{anchor}"

    for page in sorted(set(PAGES) - {INDEX} - {file for file, _ in links(INDEX)}):
        yield f"docs/README.md: no link to {page.relative_to(ROOT)}"
    if INDEX not in {file for file, _ in links(README)}:
        yield "README.md: no link to docs/README.md"

    headline = table_figures(prose(README).partition("\n## Performance\n")[2].partition("\n## ")[0])
    if not headline:
        yield "README.md: no figures under the heading Performance"
    for figure in sorted(headline - set(re.findall(r"\d+(?:[,.]\d+)*", prose(ROOT / "docs/performance.md")))):
        yield f"README.md: the figure {figure} is not in docs/performance.md"


if __name__ == "__main__":
    sys.exit("\n".join(problems()) or None)
