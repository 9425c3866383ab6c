"""Makes the generated parts of docs/bench/README.md and README.md from the results of `scripts/bench figures`.

A result has the "command" that was run, the versions of its "peers" by name, and the JSON of its "runs". No I/O here.
"""
import math
import textwrap
from typing import Sequence

from benchmarks.figure_list import MEASUREMENTS, Row
from rig.process import require
from rig.report import Json, ratio, spread, table

BEGIN, END = "<!-- begin: written by scripts/bench figures -->\n", "<!-- end: written by scripts/bench figures -->\n"


def number(value: float) -> str:
    """Three significant digits, which is more than two runs agree on."""
    if value == 0:
        return "0"
    rounded = float(f"{value:.3g}")
    decimals = 0 if isinstance(value, int) else max(0, 2 - math.floor(math.log10(abs(rounded))))
    return f"{rounded:,.{decimals}f}"


def cell(values: Sequence[float]) -> str:
    if len(values) == 1:
        return f"{number(values[0])} (one run)"
    return "{} ({} to {})".format(*map(number, spread(values)))


def wrapped(text: str, indent: str = "") -> str:
    return textwrap.fill(text, 140, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False) + "\n"


def rows_of(name: str, result: Json) -> dict[str, Row]:
    runs = [MEASUREMENTS[name].read(found) for found in result["runs"]]
    return {key: Row(row.label, [one for run in runs for one in run[key].rounds]) for key, row in runs[0].items()}


def section(name: str, result: Json) -> str:
    head = ["figure", "Causeway"]
    for peer, version in result["peers"].items():
        head += [f"{peer} {version}", f"Causeway / {peer}"]
    lines = []
    for row in rows_of(name, result).values():
        ours, *others = zip(*row.rounds)
        line = [row.label, cell(ours)]
        for theirs in others:
            found = ratio(list(zip(ours, theirs)))
            line += [cell(theirs), "{} ({} to {})".format(*map(number, found)) if found else "none"]
        lines.append(line + [""] * (len(head) - len(line)))
    measurement = MEASUREMENTS[name]
    return f"## {measurement.title}\n{wrapped(measurement.about)}\n    {result['command']}\n\n{table(head, lines)}"


def page(facts: Json, results: dict[str, Json]) -> str:
    peers = sorted({f"{peer} {version}" for result in results.values() for peer, version in result["peers"].items()})
    missing = [f"`{name}`" for name in MEASUREMENTS if name not in results]
    lines = [f"- The program is a Release build of {facts['version']}, from commit {facts['commit']}.",
             f"- The machine has {facts['cores']} cores ({facts['cpu']}) and {facts['memory_gib']} GiB, with "
             f"{facts['system']}, Linux {facts['kernel']} and {facts['file_system']}.",
             f"- The peers are {', '.join(peers)}. No other was measured." if len(peers) > 1 else
             f"- The only peer is {peers[0]}." if peers else "- No peer was measured.",
             *([f"- These measurements have no result: {', '.join(missing)}."] if missing else [])]
    return "\n".join(["".join(wrapped(line, "  ") for line in lines),
                      *(section(name, results[name]) for name in MEASUREMENTS if name in results)])


def headlines(facts: Json, results: dict[str, Json]) -> str:
    def median(name: str, key: str, side: int = 0) -> str:
        return number(spread(one[side] for one in rows_of(name, results[name])[key].rounds).median)
    lines = []
    if "messages" in results:
        peers = "".join(f" {peer} {version}, which answers from memory, does {median('messages', 'qos1', side)}."
                        for side, (peer, version) in enumerate(results["messages"]["peers"].items(), 1))
        lines.append(f"One node makes {median('messages', 'qos1')} QoS 1 messages a second durable, from 64 publishers "
                     f"that each wait for their PUBACK.{peers}")
    if "memory" in results and "memory-tls" in results:
        lines.append(f"An idle session takes {median('memory', 'bytes')} bytes of memory, and "
                     f"{median('memory-tls', 'bytes')} under TLS without a client certificate.")
    if "cluster" in results:
        lines.append(f"Three nodes on that one machine acknowledge {median('cluster', 'rate')} messages a second.")
    if "failover" in results:
        lines.append(f"When a leader is killed, the next PUBACK comes after {median('failover', 'surviving')} ms.")
    return (wrapped(f"These medians were taken with {facts['version']} on {facts['cores']} cores ({facts['cpu']}), "
                    "which the load generator shared. "
                    "[The figures](docs/bench/README.md) have the rest, each with its command.")
            + "\n" + "".join(wrapped(f"- {line}", "  ") for line in lines))


def rewritten(text: str, part: str, name: str) -> str:
    """The text of the page `name` with `part` between its markers."""
    before, _, rest = text.partition(BEGIN)
    _, end, after = rest.partition(END)
    require(end, f"{name} needs the lines {BEGIN.strip()} and {END.strip()}")
    return f"{before}{BEGIN}\n{part}\n{END}{after}"
