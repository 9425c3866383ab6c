"""The turns and the table of a mode that measures one build, or two in turns, with a new hub for each measurement."""
import argparse
import shutil
from pathlib import Path
from typing import Callable, Mapping

from benchmarks import arguments, commits, machine
from rig.hub import Hub
from rig.report import Json, comparison, in_turns, means, table


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--against", help="the build B to compare --program with: a program, or a commit to be built")
    parser.add_argument("--rounds", type=arguments.count, default=5, help="figures of each build")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def compare(options: argparse.Namespace, folder: Path, measure: Callable[[Hub, argparse.Namespace], Json],
            figures: Mapping[str, tuple[str, str]], set_counts: tuple[int, ...] = (1,)) -> None:
    """`figures` has the label and the format for each key of what `measure` returns."""
    programs = {"A": options.program} | ({"B": commits.program_of(options.against)} if options.against else {})
    facts = machine.surroundings(folder) | programs
    machine.show(facts)
    rows, results = [], {}
    for sets in set_counts:
        def turn(number: int, side: str) -> Json:
            with Hub(programs[side], folder / "hub", config={"cluster": {"sets": sets}}) as hub:
                found = measure(hub, options)
            shutil.rmtree(hub.folder)
            print(f"sets {sets}, round {number}, {side}:", {key: round(value, 2) for key, value in found.items()},
                  flush=True)
            return found
        rounds = results[sets] = in_turns(list(programs), options.rounds, turn)
        arguments.write_json(options, {"surroundings": facts, "rounds_by_sets": results})
        rows += [[sets, label, *comparison(means(rounds, key, 1), form)] for key, (label, form) in figures.items()]
    print("\n" + table(["sets", "median (least to most)", *programs, *(["A / B"] if options.against else [])], rows),
          end="")
