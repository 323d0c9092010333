"""Builds an image from a Containerfile as a directory tree: what a container engine does, for machines without one.

Knows the instructions that config/Containerfile has, and fails at any other. Each base image is a minimal Debian made by
debootstrap, from the mirror that apt uses here. That of micromamba also gets this machine's micromamba and CAs.
Needs root.
"""

import json
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

BASE = "docker.io/library/debian:12-slim"
MICROMAMBA = "docker.io/mambaorg/micromamba:2-debian12-slim"


@dataclass
class Image:
    root: Path
    environment: dict = field(default_factory=lambda: {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"})
    user: str = "0:0"
    volumes: list = field(default_factory=list)
    entrypoint: list = field(default_factory=list)
    command: list = field(default_factory=list)
    health_check: list = field(default_factory=list)


def mirror():
    wanted = ["Created-By: Packages", "Origin: Debian", "Label: Debian", "Codename: bookworm", "Component: main"]
    lines = subprocess.run(["apt-get", "indextargets", "--format", "$(REPO_URI)", *wanted], check=True, text=True,
                           stdout=subprocess.PIPE).stdout.split()
    if not lines:
        raise RuntimeError("apt knows no mirror of Debian 12 here")
    return lines[0]


def instructions(text):
    """Pairs of name and arguments; lines that end with a backslash go on, comments are left out."""
    lines = [line for line in text.splitlines() if not line.lstrip().startswith("#")]
    for line in re.sub(r"\\\n", " ", "\n".join(lines)).splitlines():
        if line.strip():
            name, arguments = line.split(None, 1)
            yield name, arguments.strip()


def flags_of(arguments):
    """The `--name=value` in front, and the rest."""
    flags = {}
    while match := re.match(r"--([a-z-]+)=(\S+)\s+", arguments):
        flags[match[1]] = match[2]
        arguments = arguments[match.end():]
    return flags, arguments


class Builder:
    """`stages`: trees that stand for stages of the file, by name; those are not built."""

    def __init__(self, work, context, stages):
        self.work = Path(work)
        self.context = Path(context)
        self.stages = {name: Path(path) for name, path in stages.items()}

    def build(self, containerfile):
        image = None
        skipped = False
        for name, arguments in instructions(Path(containerfile).read_text()):
            if name == "FROM":
                image, skipped = self._begin(arguments)
            elif not skipped:
                self._apply(image, name, arguments)
        return image

    def _begin(self, arguments):
        base, _, stage = arguments.partition(" AS ")
        if base not in (BASE, MICROMAMBA):
            raise ValueError(f"FROM {base} is not known here")
        if stage in self.stages:
            return None, True
        root = self.work / (stage or "image")
        self._copy_base(root)
        if base == MICROMAMBA:
            self._add_micromamba(root)
        if stage:
            self.stages[stage] = root
        return Image(root), False

    def _copy_base(self, root):
        base = self.work / "debian"
        if not (base / "complete").exists():
            shutil.rmtree(base, ignore_errors=True)
            subprocess.run(["debootstrap", "--variant=minbase", "bookworm", str(base / "root"), mirror()], check=True,
                           stdout=subprocess.DEVNULL)
            (base / "complete").touch()
        shutil.rmtree(root, ignore_errors=True)
        subprocess.run(["cp", "-a", "--reflink=auto", str(base / "root"), str(root)], check=True)

    def _add_micromamba(self, root):
        program = shutil.which("micromamba")
        if not program:
            raise RuntimeError("micromamba is not on the PATH: install it, or pass finished packages")
        shutil.copy(program, root / "usr/bin")
        (root / "etc/ssl/certs").mkdir(parents=True, exist_ok=True)
        shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / "etc/ssl/certs")

    def _apply(self, image, name, arguments):
        if name == "RUN":
            self._run(image, *flags_of(arguments))
        elif name == "COPY":
            source, target = arguments.split()
            if (self.context / source).is_file():
                shutil.copy(self.context / source, image.root / target.lstrip("/"))
                return
            ignored = (self.context / ".dockerignore").read_text().split()
            shutil.copytree(self.context / source, image.root / target.lstrip("/"), symlinks=True, dirs_exist_ok=True,
                            ignore=lambda folder, _: ignored if Path(folder) == self.context else [])
        elif name == "ENV":
            image.environment.update(word.split("=", 1) for word in shlex.split(arguments))
        elif name == "USER":
            image.user = arguments
        elif name == "VOLUME":
            image.volumes.append(arguments)
        elif name == "ENTRYPOINT":
            image.entrypoint = json.loads(arguments)
        elif name == "CMD":
            image.command = json.loads(arguments)
        elif name == "HEALTHCHECK":
            image.health_check = json.loads(flags_of(arguments)[1].removeprefix("CMD "))
        elif name != "EXPOSE":
            raise ValueError(f"{name} is not known here")

    def _run(self, image, flags, command):
        """As root in the tree, with the network of this machine, and mounts that end with it."""
        root = image.root
        script = [f"mount --rbind /dev {root}/dev", f"mount -t proc proc {root}/proc",
                  f"mount --bind /etc/resolv.conf {root}/etc/resolv.conf"]
        if mount := flags.get("mount"):
            options = dict(x.split("=", 1) for x in mount.split(","))
            source = self.stages[options["from"]] / options["source"].lstrip("/")
            target = root / options["target"].lstrip("/")
            target.mkdir(exist_ok=True)
            script.append(f"mount --bind {shlex.quote(str(source))} {target}")
        variables = " ".join(shlex.quote(f"{name}={value}") for name, value in image.environment.items())
        script.append(f"exec env -i {variables} chroot {root} /bin/sh -c {shlex.quote(command)}")
        (root / "etc/resolv.conf").touch()
        subprocess.run(["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", "\n".join(script)], check=True)
        if mount:
            target.rmdir()
