"""Takes the project's figures, and writes them into docs/bench/README.md and README.md. Run it on a quiet machine.

  scripts/bench figures
  scripts/bench figures --only failover,storm
  scripts/bench figures --peer-path ~/flashmq/build/flashmq --budget 3600

Each measurement is a run of another mode. Its result and what it printed are kept below --results, in a folder for
this program and machine, so a page never mixes builds. A measurement that fails keeps its last result there, if it has
one, and the others go on. The pages are written from all results in that folder.

mosquitto must be installed. FlashMQ, NanoMQ, RabbitMQ, NATS and Redis take part if they are installed or named.
The chart needs NATS 2.10 or RabbitMQ 3.12. `queues` and `backlog` need the Go packages that docs/bench/queues.md lists.
"""
import argparse
import hashlib
import json
import os
import platform
import re
import shlex
import subprocess
import sys
import time
from pathlib import Path

from benchmarks import arguments, figure_page, machine, peer_brokers, queues
from benchmarks.figure_list import MEASUREMENTS
from benchmarks.workloads import version_of
from rig.process import Failed, require
from rig.report import Json

PAGES = {"docs/bench/README.md": figure_page.page, "README.md": figure_page.headlines}
PRODUCT = ("cluster", "core", "gateway", "rules")
REPLICATES_FROM = {"nats": [2, 10], "rabbitmq": [3, 12]}
BUDGET_SHARE_MAX = 1 / 3  # for one measurement, so that one that hangs leaves time for others


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--commit", help="that the program was built from (default: HEAD at its first measurement)")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--only", type=arguments.some_of(*MEASUREMENTS), metavar="NAME",
                       help=f"measure only these again, with commas between them: {', '.join(MEASUREMENTS)}")
    which.add_argument("--pages-only", action="store_true", help="measure nothing, and write the results that are kept")
    parser.add_argument("--budget", type=arguments.count, default=2400, help="seconds, after which measuring stops")
    parser.add_argument("--results", type=Path, default=arguments.ROOT / "build/figures", help="where results are kept")
    parser.add_argument("--pages", type=arguments.folder, default=arguments.ROOT, help="the checkout that is written")
    peer_brokers.add_peer_path(parser)
    for name, path in queues.PEERS.items():
        parser.add_argument(f"--{name}-server", type=arguments.program, default=path, help="that peer's program")
    arguments.add_work_dir(parser)


def results_folder(options: argparse.Namespace) -> Path:
    here = machine.surroundings(options.work_dir)
    digest = hashlib.sha256(Path(options.program).read_bytes() + f"{here['cpu']} {here['cores']}".encode())
    return Path(options.results, digest.hexdigest()[:12])


def facts_of(options: argparse.Namespace, kept: Path) -> Json:
    """Of the program and the machine. The program does not know its commit, so that is noted when it is first seen."""
    path = kept / "facts.json"
    if path.exists():
        facts: Json = json.loads(path.read_text())
    else:
        git = ("git", "-C", arguments.ROOT)
        changed = machine.first_line(*git, "status", "--porcelain", "--", *PRODUCT)
        facts = machine.surroundings(options.work_dir) | {
            "version": version_of("causeway", options.program),
            "commit": (machine.first_line(*git, "rev-parse", "--short=8", "HEAD") or "unknown")
            + (" with uncommitted changes" if changed else ""),
            "memory_gib": round(machine.memory_bytes()["MemTotal"] / 2**30),
            "system": platform.freedesktop_os_release()["PRETTY_NAME"],
            "file_system": machine.first_line("findmnt", "-n", "-o", "FSTYPE", "-T", options.work_dir)}
    facts["commit"] = options.commit or facts["commit"]
    path.write_text(json.dumps(facts, indent=1) + "\n")
    return facts


def version_number(line: str) -> str:
    found = re.search(r"\d+(\.\d+)+", line)
    return found[0] if found else "of an unknown version"


def broker_peers(options: argparse.Namespace, only_mosquitto: bool) -> tuple[list[str], dict[str, str]]:
    """The options that name them to a mode, and their versions."""
    words, versions = [], {}
    for kind, peer in peer_brokers.PEERS.items():
        named = any(kind in os.path.basename(path) for path in options.peer_path or [])
        if kind == "mosquitto" or (not only_mosquitto and (named or os.path.exists(peer.usual_path))):
            program = peer_brokers.program_of(kind, options)
            versions[kind] = version_number(version_of(kind, program))
            words += ["--peer-path", program] if named else []
    return ["--against", ",".join(versions), *words], versions


def server_peers(options: argparse.Namespace, replicating: bool) -> tuple[list[str], dict[str, str]]:
    """As broker_peers(). With `replicating`, only those that replicate and fsync an MQTT message take part."""
    words, versions = [], {}
    for system, usual_path in queues.PEERS.items():
        program = queues.program_of(system, options)
        if program == usual_path and not os.path.exists(program):
            continue
        ctl = str(Path(program).with_name("rabbitmqctl"))
        ask = (ctl, "version") if system == "rabbitmq" else (program, "--version")
        version = version_number(machine.first_line(*ask))
        numbers = [int(number) for number in re.findall(r"\d+", version)]
        if not replicating or (system in REPLICATES_FROM and numbers >= REPLICATES_FROM[system]):
            versions[system] = version
            words += [f"--{system}-server", program] if replicating or program != usual_path else []
    if replicating:
        return ["--against", ",".join(versions), *words] if versions else [], versions
    return ["--systems", ",".join(["causeway", *versions]), *words], versions


def run_mode(words: list[str], log: Path, end: float) -> None:
    with open(log, "w") as said:
        mode = subprocess.Popen([sys.executable, arguments.ROOT / "scripts/bench", *words], stdout=said, stderr=said,
                                process_group=0)  # Ctrl-C must reach it once, or it is interrupted while it tidies up
    try:
        require(mode.wait(end - time.monotonic()) == 0, f"it ended with {mode.returncode}: see {log}")
    except subprocess.TimeoutExpired:
        raise Failed(f"its part of --budget is spent: see {log}") from None
    finally:
        mode.terminate()  # it then ends its hubs and generators
        mode.wait()


def measure(name: str, options: argparse.Namespace, folder: Path, kept: Path, end: float) -> None:
    require(time.monotonic() < end, "--budget is spent")
    measurement = MEASUREMENTS[name]
    kind = measurement.peers
    for_peers, versions = (server_peers(options, kind == "replicating") if kind in ("queues", "replicating") else
                           broker_peers(options, kind == "mosquitto") if kind else ([], {}))
    words, output, runs = measurement.command.split() + for_peers, folder / f"{name}.json", []
    for _ in range(measurement.runs):
        run_mode([*words, "--program", options.program, "--work-dir", str(folder), "--output", str(output)],
                 kept / f"{name}.log", end)
        found = json.loads(output.read_text())
        runs.append(found if isinstance(found, dict) else {"lines": found})
    shown = ["PATH" if re.fullmatch(r"--\w+-(server|path)", before) else word  # Paths are those of this machine.
             for before, word in zip(["", *words], words)]
    result = {"command": shlex.join(["scripts/bench", *shown]), "peers": versions, "runs": runs}
    try:
        figure_page.section(name, result)
    except ZeroDivisionError:
        raise Failed(f"a round did no work: see {kept / name}.log") from None
    (kept / f"{name}.json").write_text(json.dumps(result, indent=1) + "\n")


def run(options: argparse.Namespace, folder: Path) -> None:
    began = time.monotonic()
    names = [] if options.pages_only else options.only or list(MEASUREMENTS)
    if names and machine.file_system(folder) == "tmpfs":
        raise arguments.WrongUsage("--work-dir is on tmpfs, where an fsync costs nothing: name a folder on a disk")
    for page in PAGES:  # before the long run
        figure_page.rewritten((options.pages / page).read_text(), "", page)
    kept = results_folder(options)
    kept.mkdir(parents=True, exist_ok=True)
    facts = facts_of(options, kept)
    machine.show({"program": f"{facts['version']}, commit {facts['commit']}", "results": kept,
                  "load_average": round(os.getloadavg()[0], 2)})
    failed = []
    for name in names:
        start, outcome = time.monotonic(), ""
        try:
            measure(name, options, folder, kept, min(began + options.budget, start + options.budget * BUDGET_SHARE_MAX))
        except Failed as error:
            failed.append(name)
            outcome = f"  FAILED: {error}"
        print(f"{name:<16}{time.monotonic() - start:5.0f} s{outcome}", flush=True)
    results = {name: json.loads(path.read_text()) for name in MEASUREMENTS if (path := kept / f"{name}.json").exists()}
    require(results, "there is no result for this program, so the pages stay as they are")
    for page, part in PAGES.items():
        path = options.pages / page
        path.write_text(figure_page.rewritten(path.read_text(), part(facts, results), page))
    if figure_page.has_chart(results):
        (options.pages / "docs/bench" / figure_page.CHART).write_text(figure_page.chart(facts, results))
    print(f"{'in all':<16}{time.monotonic() - began:5.0f} s; wrote {' and '.join(PAGES)}")
    again = [name for name in MEASUREMENTS if name in failed or name not in results]
    require(not again, f"not all is measured: run again with --only {','.join(again)}")
