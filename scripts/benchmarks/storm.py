"""A whole fleet comes back at once: how long it takes, and what established sessions notice.

  scripts/bench storm --devices 18000 --rounds 3
  scripts/bench storm --devices 6000 --tls --brokers causeway,mosquitto

Each round has a new broker. The devices connect with persistent sessions and subscribe, while a few established
publishers send at a fixed rate. Then all sockets of the devices are closed, and all connect again in the same moment.
A device that is refused or not answered tries again after 0.5 to 2.5 s, or when the broker says.
The run fails unless every device gets back.
"""
import argparse
import re
import time
from pathlib import Path

from benchmarks import arguments, machine, peer_brokers
from benchmarks.arguments import count
from benchmarks.workloads import KINDS, Broker, fresh_broker, versions
from rig.load import MANY_SOURCES, UNTIL_STOPPED_S, Load
from rig.process import require
from rig.report import Json, in_turns, milliseconds, spread

COUNTERS = re.compile(r'causeway_(accept_pauses_total|connects_queued_total|tls_handshakes_total'
                      r'|connections_refused_total\{reason="(busy|limit|tls)"\})')


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--devices", type=count, default=18_000, help="that come back")
    parser.add_argument("--tls", action="store_true", help="they connect over TLS")
    parser.add_argument("--rounds", type=count, default=3, help="storms for each broker")
    parser.add_argument("--established", type=count, default=32, help="publishers that stay")
    parser.add_argument("--rate", type=float, default=500, help="messages a second of these together")
    parser.add_argument("--calm", type=float, default=10, help="seconds measured before the storm")
    parser.add_argument("--storm", type=float, default=30, help="seconds measured from 2 s before it on")
    parser.add_argument("--connect-timeout", type=float, default=10, help="seconds from SYN to CONNACK")
    parser.add_argument("--processes", type=count, default=1, help="of the devices' generator")
    parser.add_argument("--brokers", type=arguments.some_of(*KINDS), default="causeway",
                        help="one, or two that take turns: causeway,mosquitto")
    parser.add_argument("--against", dest="brokers", type=peer_brokers.beside_causeway, default=argparse.SUPPRESS,
                        metavar="PEER", help="the same as --brokers causeway,PEER")
    peer_brokers.add_peer_path(parser)
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def measure(broker: Broker, options: argparse.Namespace) -> Json:
    generator = arguments.generator(options)

    def devices(command: str, **more: object) -> Load:
        return Load(generator, command, broker.address(options.tls), tls=options.tls, mqtt=5, persistent=True,
                    client_id="plant/dev%i", keep_alive=600, source_address=MANY_SOURCES, processes=options.processes,
                    **more)

    def established(seconds: float) -> Load:
        return Load(generator, "pub", broker.address(), connections=options.established, qos=1, rate=options.rate,
                    inflight=1000, warmup=1, duration=seconds)
    with devices("sub", subscribers=options.devices, filter="plant/dev%i/down", duration=UNTIL_STOPPED_S,
                 retries=20) as fleet:
        fleet.wait_connected(options.devices)
        time.sleep(2)
        with established(options.calm) as publishers:
            calm = publishers.report()["publish"]
        with established(options.storm) as publishers:
            time.sleep(3)
            fleet.kill()
            with devices("conn", connections=options.devices, hold=2, at_once=True, retries=60,
                         connect_timeout=options.connect_timeout) as back:
                storm = back.report(may_lose=True)
            during = publishers.report(may_lose=True)["publish"]
    connect, metrics = storm["connect"], broker.api.metrics() if broker.api else {}
    return {"broker": broker.name, "back": connect["connected"], "asked": connect["asked"],
            "back_s": {name: ms / 1000 for name, ms in milliseconds(connect["connack_us"]).items()},
            "tries_failed": storm["failures"], "generator_cpu_s": storm["cpu_s"],
            "puback_ms": {"calm": milliseconds(calm["ack_us"]), "storm": milliseconds(during["ack_us"])},
            "publishes": {"sent": during["sent"], "acknowledged": during["acknowledged"]},
            "counters": {name: int(value) for name, value in metrics.items() if COUNTERS.fullmatch(name)}}


def show(number: int, figures: Json) -> None:
    back, calm, storm = figures["back_s"], figures["puback_ms"]["calm"], figures["puback_ms"]["storm"]
    print(f"round {number}  {figures['broker']:<10} {figures['back']} of {figures['asked']} back: "
          f"p50 {back['p50']:.2f} s, p99 {back['p99']:.2f} s, last {back['max']:.2f} s; established PUBACK "
          f"p50/p99/max {calm['p50']:.1f}/{calm['p99']:.1f}/{calm['max']:.0f} ms calm, "
          f"{storm['p50']:.1f}/{storm['p99']:.1f}/{storm['max']:.0f} ms in the storm")
    print(f"         failed tries {figures['tries_failed']}; {figures['counters']}", flush=True)


def run(options: argparse.Namespace, folder: Path) -> None:
    def turn(number: int, kind: str) -> Json:
        with fresh_broker(kind, peer_brokers.program_of(kind, options), folder) as broker:
            figures = measure(broker, options)
        show(number, figures)
        return figures
    facts = machine.surroundings(folder) | versions(options.brokers, options)
    storms = [side for one in in_turns(options.brokers, options.rounds, turn) for side in one]
    for kind in options.brokers:
        p99 = spread(one["back_s"]["p99"] for one in storms if one["broker"] == kind)
        print(f"{kind}: p99 to be back, median {p99.median:.2f} s ({p99.min:.2f} to {p99.max:.2f})")
    arguments.write_json(options, {"surroundings": facts, "rounds": storms})
    require(all(one["back"] == one["asked"] for one in storms), "not every device got back")
