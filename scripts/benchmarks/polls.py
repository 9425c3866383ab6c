"""Measures one node with many queues, each with a long poll on a connection of its own.

  scripts/bench polls --queues 10000

It reports memory, the processor time while nothing is sent, and how soon a poll gets a message.
docs/bench/queues.md has the method.
"""
import argparse
import json
import subprocess
import time
from pathlib import Path
from typing import IO

from benchmarks import arguments, machine
from benchmarks.queue_generator import Generator
from benchmarks.queue_servers import await_queues, servers_of
from rig.hub import Hub
from rig.process import cpu_s, cpu_s_at_rest, require, resident_bytes
from rig.report import Json


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--queues", type=arguments.count, default=10_000, help="and as many polls")
    parser.add_argument("--idle", type=arguments.count, default=30, help="seconds; a poll is renewed every 30")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def follow(hub: Hub, stages: IO[str], go_on: IO[str], idle_s: int) -> Json:
    """The generator prints a line after each stage, and waits for one."""
    def stage() -> Json:
        line = stages.readline()
        require(line, "the load generator has failed")
        return dict(json.loads(line))
    began = time.monotonic()
    stage()
    figures = {"create_s": time.monotonic() - began, "memory_with_queues_mib": resident_bytes(hub.pid) / 2**20}
    print(file=go_on, flush=True)
    stage()
    used = cpu_s_at_rest(hub.pid)
    time.sleep(idle_s)
    figures["idle_percent_of_a_core"] = 100 * (cpu_s(hub.pid) - used) / idle_s
    figures["memory_with_polls_mib"] = resident_bytes(hub.pid) / 2**20
    print(file=go_on, flush=True)
    return figures | stage()


def run(options: argparse.Namespace, folder: Path) -> None:
    generator = Generator(folder)
    results = machine.surroundings(folder)
    with Hub(options.program, folder / "hub") as hub:
        await_queues(hub)
        figures = {"queues": options.queues, "memory_at_start_mib": resident_bytes(hub.pid) / 2**20}
        with subprocess.Popen(generator.command(servers_of(hub), mode="polls", count=options.queues), text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as load:
            assert load.stdin and load.stdout
            try:
                figures |= follow(hub, load.stdout, load.stdin, options.idle)
            finally:
                load.kill()
        results |= {name: round(value, 2) for name, value in figures.items()}
        machine.show(results)
        arguments.write_json(options, results)
