"""The images of `kubernetes_test.py`, as archives that containerd imports."""

import hashlib
import io
import json
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

from image import BASE, Builder, Image

ROOT = Path(__file__).resolve().parents[2]
NODE, NEXT_NODE, WORKER = "localhost/overwatch:1", "localhost/overwatch:2", "localhost/worker:1"

WORKER_CONTAINERFILE = f"""
FROM {BASE} AS worker
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends python3
COPY http/clients/python/overwatch /app/overwatch
COPY tests/rehearsal /app
ENV PYTHONPATH=/app
"""


def output_of(*command: object) -> str:
    return subprocess.run([str(x) for x in command], check=True, text=True, stdout=subprocess.PIPE).stdout


def wrap_program(program: Path, work: Path) -> Path:
    """Returns a Debian package with only a program built here, GCC's runtime and the configuration file."""
    tree = work / "package"
    shutil.rmtree(tree, ignore_errors=True)
    for folder in "DEBIAN", "usr/bin", "etc/overwatch":
        (tree / folder).mkdir(parents=True)
    arch = output_of("dpkg", "--print-architecture").strip()
    output_of("strip", "-o", tree / "usr/bin/overwatch", program)
    output_of(ROOT / "config/packaging/bundle_gcc_runtime.sh", arch, tree / "usr", "/usr/lib/overwatch")
    shutil.copy(ROOT / "config/packaging/debian/overwatch.conf", tree / "etc/overwatch")
    linked = re.findall(r"=> /\S*/(\S+/\S+)", output_of("ldd", program))
    libraries = [x for x in linked if not (tree / "usr/lib/overwatch" / Path(x).name).exists()]
    owners = {line.split(":")[0] for line in output_of("dpkg", "-S", *(f"*/{x}" for x in libraries)).splitlines()}
    (tree / "DEBIAN/control").write_text(
        f"Package: overwatch\nVersion: 0\nArchitecture: {arch}\n"
        f"Maintainer: nobody\nDescription: a test build\nDepends: {', '.join(sorted(owners | {'tzdata'}))}\n"
    )
    output_of("dpkg-deb", "--build", "-Znone", tree, work / "overwatch.deb")
    return work / "overwatch.deb"


def write_archive(image: Image, names: list[str], target: Path) -> None:
    """Writes an image with one layer, in the format of `docker save`."""
    layer = target.with_suffix(".layer")
    output_of("tar", "-C", image.root, "--numeric-owner", "-cf", layer, ".")
    with layer.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    settings = {
        "User": image.user,
        "Env": [f"{name}={value}" for name, value in image.environment.items()],
        "Volumes": {path: {} for path in image.volumes},
        "Entrypoint": image.entrypoint,
        "Cmd": image.command,
    }
    documents = {
        "manifest.json": [{"Config": "config.json", "RepoTags": names, "Layers": ["layer.tar"]}],
        "config.json": {
            "architecture": output_of("dpkg", "--print-architecture").strip(),
            "os": "linux",
            "config": settings,
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        },
    }
    with tarfile.open(target, "w") as archive:
        for name, document in documents.items():
            content, entry = json.dumps(document).encode(), tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
        archive.add(layer, "layer.tar")
    layer.unlink()


def build_images(node: Path, work: Path) -> None:
    """Writes the archives into `work`/images. `node` is a Debian package or a program."""
    images, given, pause = work / "images", work / "given", work / "pause"
    for folder in images, given / "packages", pause:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
    shutil.copy(node if node.suffix == ".deb" else wrap_program(node, work), given / "packages/overwatch_0.deb")
    builder = Builder(work, ROOT, {"packages": given})
    write_archive(builder.build(ROOT / "config/Containerfile"), [NODE, NEXT_NODE], images / "overwatch.tar")

    (work / "Containerfile").write_text(WORKER_CONTAINERFILE)
    write_archive(builder.build(work / "Containerfile"), [WORKER], images / "worker.tar")

    shutil.copy(work / "root/bin/busybox", pause)
    sandbox = Image(pause, user="65535", entrypoint=["/busybox", "sleep", "2147483647"])
    write_archive(sandbox, ["localhost/pause:test"], images / "pause.tar")
