#!/usr/bin/env python3
"""Wraps the contents of the node's tarball as a wheel or an npm package, and prints its path. Called by package.sh.

The tarball determines the version, the architecture, the glibc version and the time of all files.
"""

import argparse
import base64
import csv
import gzip
import hashlib
import io
import json
import re
import stat
import sys
import tarfile
import time
import zipfile
from dataclasses import dataclass
from pathlib import Path
from typing import BinaryIO

SUMMARY = "The Overwatch node and command line"
LICENSE = "BSD-3-Clause"
PROGRAM = "bin/overwatch"
OLDEST_ZIP_TIME = 315_532_800  # 1980-01-01

# Debian's name of an architecture: those in a wheel's platform tag and in npm's `cpu` field.
ARCHITECTURES = {
    "amd64": ("x86_64", "x64"),
    "arm64": ("aarch64", "arm64"),
    "armhf": ("armv7l", "arm"),
    "i386": ("i686", "ia32"),
    "ppc64el": ("ppc64le", "ppc64"),
    "riscv64": ("riscv64", "riscv64"),
    "s390x": ("s390x", "s390x"),
}


@dataclass(frozen=True)
class File:
    content: bytes
    mode: int = 0o644


@dataclass(frozen=True)
class Tarball:
    version: str  # in Debian's notation
    arch: str
    glibc: str  # the minimum version, as MAJOR.MINOR
    mtime: int  # seconds since 1970
    files: dict[str, File]  # by their path below the top folder


def read_tarball(path: Path) -> Tarball:
    """Raises ValueError unless the file has the name and the layout that make_tarball.sh produces."""
    name = re.fullmatch(r"overwatch-(\d[A-Za-z0-9.+~]*)-linux-(\w+)\.tar\.gz", path.name)
    if name is None:
        raise ValueError(f"expected a file named overwatch-VERSION-linux-ARCH.tar.gz, not {path.name}")
    if name[2] not in ARCHITECTURES:
        raise ValueError(f"unknown architecture {name[2]}; add it to ARCHITECTURES in {Path(__file__).name}")
    files = {}
    mtime = OLDEST_ZIP_TIME
    with tarfile.open(path) as archive:
        for member in archive:
            if member.isdir():
                continue
            content = archive.extractfile(member) if member.isfile() else None
            if content is None:
                raise ValueError(f"{member.name} is not a regular file, and neither pip nor npm installs links")
            files[member.name.partition("/")[2]] = File(content.read(), 0o755 if member.mode & 0o100 else 0o644)
            mtime = max(mtime, int(member.mtime))
    glibc = re.search(rb"needs glibc (\d+\.\d+)", files.get("README", File(b"")).content)
    if glibc is None or PROGRAM not in files:
        raise ValueError(f"{path.name} lacks {PROGRAM} or a README with its glibc version; use config/package.sh")
    return Tarball(name[1], name[2], glibc[1].decode(), mtime, files)


def convert_version(version: str) -> tuple[str, str]:
    """Returns a Debian version in the notations of Python and npm. In all three, `1.0~rc1` precedes `1.0`."""
    rest = re.sub(r"^\d+(\.\d+){0,2}", "", version)
    numbers = [*version.removesuffix(rest).split("."), "0", "0"][:3]
    release = ".".join(str(int(number)) for number in numbers)
    label = ".".join(str(int(word)) if word.isdigit() else word for word in re.findall(r"[a-z0-9]+", rest.lower()))
    if not label:
        return release, release
    if rest.startswith("~"):
        return f"{release}.dev0+{label}", f"{release}-{label}"
    return f"{release}+{label}", f"{release}+{label}"


def wheel_record(files: dict[str, File], own_path: str) -> File:
    text = io.StringIO()
    rows = csv.writer(text, lineterminator="\n")
    for path, file in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(file.content).digest()).rstrip(b"=").decode()
        rows.writerow([path, f"sha256={digest}", len(file.content)])
    rows.writerow([own_path, "", ""])
    return File(text.getvalue().encode())


def write_wheel(tarball: Tarball, out: BinaryIO) -> str:
    """Returns the file's name. The wheel requires nothing: `overwatch` on PyPI is an unrelated project."""
    version = convert_version(tarball.version)[0]
    tag = f"py3-none-manylinux_{tarball.glibc.replace('.', '_')}_{ARCHITECTURES[tarball.arch][0]}"
    info = f"overwatch_node-{version}.dist-info"
    texts = {
        "overwatch_node/__init__.py": Path(__file__).with_name("node_launcher.py").read_text(encoding="utf-8"),
        f"{info}/METADATA": (
            f"Metadata-Version: 2.1\nName: overwatch-node\nVersion: {version}\nSummary: {SUMMARY}\n"
            f"License: {LICENSE}\nRequires-Python: >=3.10\n"
        ),
        f"{info}/WHEEL": f"Wheel-Version: 1.0\nGenerator: overwatch\nRoot-Is-Purelib: false\nTag: {tag}\n",
        f"{info}/entry_points.txt": "[console_scripts]\noverwatch = overwatch_node:main\n",
    }
    files = {f"overwatch_node/{path}": file for path, file in tarball.files.items()}
    files |= {path: File(text.encode()) for path, text in texts.items()}
    files[f"{info}/RECORD"] = wheel_record(files, f"{info}/RECORD")
    with zipfile.ZipFile(out, "w") as archive:
        for path, file in files.items():
            member = zipfile.ZipInfo(path, time.gmtime(tarball.mtime)[:6])
            member.external_attr = (stat.S_IFREG | file.mode) << 16
            archive.writestr(member, file.content, zipfile.ZIP_DEFLATED)
    return f"overwatch_node-{version}-{tag}.whl"


def write_npm_package(tarball: Tarball, out: BinaryIO) -> str:
    """Returns the file's name. npm links the command to the program itself, so there is no launcher."""
    version = convert_version(tarball.version)[1]
    manifest = {
        "name": "@overwatch/node",
        "version": version,
        "description": SUMMARY,
        "license": LICENSE,
        "os": ["linux"],
        "cpu": [ARCHITECTURES[tarball.arch][1]],
        "libc": ["glibc"],
        "bin": {"overwatch": PROGRAM},
        "preferUnplugged": True,  # Yarn would otherwise keep the program in a zip file
    }
    files = {"package.json": File(json.dumps(manifest, indent=2).encode() + b"\n"), **tarball.files}
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w") as archive:
        for path, file in files.items():
            member = tarfile.TarInfo(f"package/{path}")
            member.size, member.mode, member.mtime = len(file.content), file.mode, tarball.mtime
            archive.addfile(member, io.BytesIO(file.content))
    out.write(gzip.compress(plain.getvalue(), compresslevel=6, mtime=0))  # tarfile would record the current time
    return f"overwatch-node-{version}-linux-{tarball.arch}.tgz"


def main() -> None:
    writers = {"wheel": write_wheel, "npm": write_npm_package}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kind", choices=writers)
    parser.add_argument("tarball", type=Path, help="overwatch-VERSION-linux-ARCH.tar.gz")
    parser.add_argument("output", type=Path, help="an existing directory")
    arguments = parser.parse_args()
    try:
        package = io.BytesIO()
        path = arguments.output / writers[arguments.kind](read_tarball(arguments.tarball), package)
        path.write_bytes(package.getbuffer())
    except (ValueError, OSError, EOFError, tarfile.TarError) as error:
        sys.exit(f"wrap_tarball: {error}")
    print(path)


if __name__ == "__main__":
    main()
