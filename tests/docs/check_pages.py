#!/usr/bin/env python3
"""Checks the manual: its links, also when it is installed, its index, its release numbers and the README's figures."""

import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
README = ROOT / "README.md"
INDEX = ROOT / "docs/README.md"
PAGES = sorted((ROOT / "docs").glob("*.md"))
FOR_CONTRIBUTORS = {"contributing.md", "design.md", "performance.md"}
MAY_NAME_RELEASES = {"changelog.md", "upgrades.md", "performance.md"}  # the last: baselines
RELEASE = re.compile(r"(?<![\d.])(?<!CAF\s)0\.\d+\.\d+(?!\.?\d)|\b(?:[Rr]elease|Overwatch)s?\s(?:\w+\s){0,2}0\.\d+")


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


def broken_links(top: Path) -> Iterator[str]:
    for page in [top / "README.md", *sorted((top / "docs").glob("*.md"))]:
        for file, anchor in links(page):
            if not file.exists() or (anchor and anchor not in anchors(file)):
                yield f"{page.relative_to(top)}: broken link to {file.name}#{anchor}"


def problems() -> Iterator[str]:
    yield from broken_links(ROOT)
    with tempfile.TemporaryDirectory() as installed:
        shutil.copy(README, installed)
        shutil.copytree(ROOT / "docs", Path(installed, "docs"))
        subprocess.run([ROOT / "config/packaging/unlink_missing.sh", installed], check=True)
        yield from (f"{problem}, when it is installed" for problem in broken_links(Path(installed)))

    for page in (page for page in PAGES if page.name not in FOR_CONTRIBUTORS):
        for file, _ in links(page):
            if file.name == "README.md" and file not in (README, INDEX) and ROOT / "examples" not in file.parents:
                yield f"{page.relative_to(ROOT)}: move what users need from {file.relative_to(ROOT)} into the manual"

    for page in (page for page in PAGES if page.name not in MAY_NAME_RELEASES):
        for release in RELEASE.findall(prose(page)):
            yield f"{page.relative_to(ROOT)}: move the remark on {release} to docs/changelog.md"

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
