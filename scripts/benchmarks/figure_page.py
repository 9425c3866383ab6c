"""Makes the generated parts of docs/bench/README.md and README.md from the results of `scripts/bench figures`.

A result has the "command" that was run, the versions of its "peers" by name, and the JSON of its "runs". No I/O here.
"""
import html
import math
import textwrap
from typing import Sequence

from benchmarks.figure_list import MEASUREMENTS, Row
from rig.process import require
from rig.report import Json, ratio, spread, table

BEGIN, END = "<!-- begin: written by scripts/bench figures -->\n", "<!-- end: written by scripts/bench figures -->\n"
CHART = "replicated.svg"  # beside the page of figures
NAMES = {"nats": "NATS", "rabbitmq": "RabbitMQ", "redis": "Redis", "flashmq": "FlashMQ", "nanomq": "NanoMQ"}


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


def peers_of(result: Json) -> list[str]:
    return [f"{NAMES.get(peer, peer)} {version}" for peer, version in result["peers"].items()]


def section(name: str, result: Json) -> str:
    head = ["figure", "Causeway"]
    for peer in peers_of(result):
        head += [peer, f"Causeway / {peer.split()[0]}"]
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


def has_chart(results: dict[str, Json]) -> bool:
    return "replicated" in results and bool(results["replicated"]["peers"])


def chart(facts: Json, results: dict[str, Json]) -> str:
    """An SVG with a bar for each broker's median rate, and a line from its least to its most."""
    title = "Messages a second, from 300 devices to an app"
    result = results["replicated"]
    rates = [spread(side) for side in zip(*rows_of("replicated", result)["rate"].rounds)]
    left, scale, height = 124, 290 / max(rate.max for rate in rates), 60 + 30 * len(rates)
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 480 {height}" width="480" height="{height}" '
             'role="img" font-family="sans-serif" font-size="13" fill="#1b2430">', f"<title>{title}</title>",
             f'<rect width="480" height="{height}" fill="#fff"/><text x="8" y="20" font-weight="bold">{title}</text>',
             '<text x="8" y="39">Three replicas, an fsync before each PUBACK. Median, least and most.</text>']
    for index, (name, rate) in enumerate(zip([facts["version"].capitalize(), *peers_of(result)], rates)):
        y = 54 + 30 * index
        median, least, most = (round(left + scale * value) for value in rate)
        parts.append(f'<text x="{left - 8}" y="{y + 16}" text-anchor="end">{html.escape(name)}</text>'
                     f'<rect x="{left}" y="{y}" width="{median - left}" height="22" '
                     f'fill="{"#c4cad6" if index else "#7fa8e0"}"/>'
                     f'<path d="M{least} {y + 6}v10v-5H{most}v-5v10" fill="none" stroke="#46536a"/>'
                     f'<text x="{most + 6}" y="{y + 16}">{number(rate.median)}</text>')
    return "\n".join([*parts, "</svg>\n"])


def picture(folder: str, results: dict[str, Json]) -> list[str]:
    about = "A bar chart of the messages a second that Causeway and other replicating brokers deliver."
    return [f"![{about}]({folder}{CHART})\n"] if has_chart(results) else []


def page(facts: Json, results: dict[str, Json]) -> str:
    peers = sorted({peer for result in results.values() for peer in peers_of(result)})
    missing = [f"`{name}`" for name in MEASUREMENTS if name not in results]
    lines = [f"- The program is a Release build of {facts['version']}, from commit {facts['commit']}.",
             f"- The machine has {facts['cores']} cores ({facts['cpu']}) and {facts['memory_gib']} GiB, with "
             f"{facts['system']}, Linux {facts['kernel']} and {facts['file_system']}.",
             f"- The peers are {', '.join(peers)}. No other was measured." if len(peers) > 1 else
             f"- The only peer is {peers[0]}." if peers else "- No peer was measured.",
             *([f"- These measurements have no result: {', '.join(missing)}."] if missing else [])]
    return "\n".join(["".join(wrapped(line, "  ") for line in lines), *picture("", results),
                      *(section(name, results[name]) for name in MEASUREMENTS if name in results)])


def headlines(facts: Json, results: dict[str, Json]) -> str:
    def median(name: str, key: str, side: int = 0) -> str:
        return number(spread(one[side] for one in rows_of(name, results[name])[key].rounds).median)
    lines = []
    if "fleet" in results:
        lines.append(f"Three nodes on that one machine take {median('fleet', '4-0-per_s')} messages a second from "
                     f"3,000 devices to their apps. At 1,000 a second, 99 % of the PUBACKs come within "
                     f"{median('fleet', '4-1000-puback_p99_ms')} ms.")
    if "messages" in results:
        peers = "".join(f" {peer}, which answers from memory, does {median('messages', 'qos1', side)}."
                        for side, peer in enumerate(peers_of(results["messages"]), 1))
        lines.append(f"One node makes {median('messages', 'qos1')} QoS 1 messages a second durable, from 64 publishers "
                     f"that each wait for their PUBACK.{peers}")
    if "memory" in results and "memory-tls" in results:
        lines.append(f"An idle session takes {median('memory', 'bytes')} bytes of memory, and "
                     f"{median('memory-tls', 'bytes')} under TLS without a client certificate.")
    if "failover" in results:
        lines.append(f"When a leader is killed, the next PUBACK comes after {median('failover', 'surviving')} ms.")
    return (wrapped(f"These medians were taken on {facts['cores']} cores ({facts['cpu']}), "
                    "which the load generator shared. "
                    "[The figures](docs/bench/README.md) have the rest, each with its command.")
            + "\n" + "\n".join([*picture("docs/bench/", results),
                                "".join(wrapped(f"- {line}", "  ") for line in lines)]))


def rewritten(text: str, part: str, name: str) -> str:
    """The text of the page `name` with `part` between its markers."""
    before, _, rest = text.partition(BEGIN)
    _, end, after = rest.partition(END)
    require(end, f"{name} needs the lines {BEGIN.strip()} and {END.strip()}")
    return f"{before}{BEGIN}\n{part}\n{END}{after}"
