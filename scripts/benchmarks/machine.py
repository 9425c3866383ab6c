"""What a figure was measured on."""
import datetime
import os
import platform
import subprocess
from pathlib import Path

from rig.report import Json


def first_line(*command: str | Path) -> str:
    return subprocess.run(command, capture_output=True, text=True).stdout.partition("\n")[0].strip()


def file_system(folder: Path) -> str:
    return first_line("stat", "-f", "-c", "%T", folder)


def written_bytes(folder: Path) -> int:
    """To the whole device of the folder. For a process the kernel counts the pages made dirty, huge ones as a whole."""
    device = folder.stat().st_dev
    return 512 * int(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[6])


def memory_bytes() -> dict[str, int]:
    """The sizes of /proc/meminfo by their names."""
    lines = (line.split() for line in Path("/proc/meminfo").read_text().splitlines())
    return {words[0].rstrip(":"): int(words[1]) * 1024 for words in lines if words[-1] == "kB"}


def surroundings(folder: Path) -> Json:
    cpu = next((line.split(":", 1)[1].strip() for line in Path("/proc/cpuinfo").read_text().splitlines()
                if line.startswith("model name")), platform.machine())
    return {"date": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds"), "cpu": cpu,
            "cores": os.cpu_count(), "kernel": platform.release(), "file_system": file_system(folder),
            "load_average": round(os.getloadavg()[0], 2)}


def show(facts: Json) -> None:
    for name, value in facts.items():
        print(f"{name}: {value}", flush=True)
