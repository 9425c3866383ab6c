"""Drains a backlog into PostgreSQL and Kafka, against a plain libpq program and kafka-producer-perf-test in turns.

  scripts/bench sinks --rounds 5

The sink is paused while its outbox is filled, so the time is that of delivering alone. The run fails unless the server
then has exactly what the hub had acknowledged. docs/bench/sinks.md has the method.
"""
import argparse
import json
import shutil
import time
from pathlib import Path
from typing import Callable

from benchmarks import arguments, machine
from benchmarks.streams import Tools
from rig import kafka
from rig.hub import Hub
from rig.load import run_load
from rig.postgres import Postgres
from rig.process import cpu_s, cpu_s_at_rest, output_of, require, wait_until
from rig.report import Json, comparison, in_turns, spread, table

RECORD_BYTES = 100
PAYLOAD = json.dumps({"temp": 21.5, "note": "x" * (RECORD_BYTES - 26)})
BATCH_ROWS = 1000
PARTITIONS = 6
SIDES = ("sink", "plain")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--kinds", type=arguments.some_of("postgres", "kafka"), default="postgres,kafka", help="sinks")
    parser.add_argument("--count", type=arguments.count, default=1_000_000, help="deliveries of a turn, at least")
    parser.add_argument("--sets", type=arguments.count, default=1, help="of the hub")
    parser.add_argument("--warmups", type=int, default=2, help="rounds that are not counted")
    parser.add_argument("--rounds", type=arguments.count, default=5, help="in each, both sides have a turn")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def drain(options: argparse.Namespace, folder: Path, sink: Json, action: Json, environment: dict[str, str]) -> Json:
    """Fills the outbox of a new hub, and times it until it is empty."""
    sql = "SELECT timestamp AS time, topic(2) AS device, payload.temp FROM 'bench/+'"
    rules: list[Json] = [{"sink": "out", **sink},
                         {"id": "all", "sql": sql, "actions": [{sink["type"]: {"sink": "out", **action}}]}]
    hub = Hub(options.program, folder / "hub", rules, {"log_level": "warn", "cluster": {"sets": options.sets}})
    hub.environment |= environment
    with hub:
        def owed() -> int:
            return int(hub.read("/v1/sinks/out")["backlog"])
        require(hub.post("/v1/sinks/out/pause", {})[0] == 200, "the sink cannot be paused")
        while (count := owed()) < options.count:
            run_load(options.program, "pub", hub.address, connections=64, inflight=16, text=PAYLOAD, warmup=0,
                     duration=min(1, options.count / 1e6))
        before = cpu_s_at_rest(hub.pid)
        began = time.perf_counter()
        hub.post("/v1/sinks/out/resume", {})
        wait_until("an empty outbox", lambda: owed() == 0, 600, 0.03)
        seconds, used_s = time.perf_counter() - began, cpu_s(hub.pid) - before
        require(hub.read("/v1/sinks/out")["delivered"] == count, "not all were delivered")
    shutil.rmtree(hub.folder)
    return {"count": count, "per_s": count / seconds, "cpu_us": used_s / count * 1e6}


def take_turns(options: argparse.Namespace, kind: str, measure: Callable[[str], Json]) -> list[list[Json]]:
    def turn(number: int, side: str) -> Json:
        figures = measure(side)
        print(f"{kind}, round {number}, {side}: {figures['per_s']:,.0f} a second", flush=True)
        return figures
    in_turns(SIDES, options.warmups, turn)
    return in_turns(SIDES, options.rounds, turn)


def of_postgres(options: argparse.Namespace, folder: Path) -> list[list[Json]]:
    plain = folder / "plain_rows"
    output_of("cc", "-std=gnu23", "-O2", "-o", plain, Path(__file__).with_name("plain_rows.c"),
              *output_of("pkg-config", "--cflags", "--libs", "libpq").split())
    with Postgres() as server:
        def measure(side: str) -> Json:
            server.sql("DROP TABLE IF EXISTS rows; CHECKPOINT; CREATE TABLE rows "
                       "(delivery_id text PRIMARY KEY, time timestamptz, device text, temp float8)")
            if side == "sink":
                sink = server.sink() | {"table": "rows", "batch": {"max_items": BATCH_ROWS}}
                figures = drain(options, folder, sink, {}, server.environment())
            else:
                password = server.password.replace("\\", "\\\\").replace("'", "\\'")
                login = f"host=127.0.0.1 port={server.port} dbname=plant user=causeway password='{password}'"
                seconds = float(output_of(plain, login, "rows", options.count, BATCH_ROWS))
                figures = {"count": options.count, "per_s": options.count / seconds}
            require(server.sql("SELECT count(*) FROM rows") == [[str(figures["count"])]], f"{side}: rows are missing")
            return figures
        return take_turns(options, "postgres", measure)


def of_kafka(options: argparse.Namespace, folder: Path) -> list[list[Json]]:
    with kafka.Brokers(folder / "kafka", jvm=kafka.SERVER_JAVA) as brokers, Tools(folder) as tools:
        def measure(side: str) -> Json:
            topic = tools.create(brokers.access, PARTITIONS)
            if side == "plain":
                return {"count": options.count, "per_s": tools.produce(topic, options.count, RECORD_BYTES, [])}
            sink = {"type": "kafka", "brokers": [brokers.access.bootstrap], "topic": topic[-1]}
            figures = drain(options, folder, sink, {"body": "${$.payload}"}, {})
            tools.consume(topic, figures["count"])
            return figures
        return take_turns(options, "kafka", measure)


def run(options: argparse.Namespace, folder: Path) -> None:
    results = machine.surroundings(folder)
    machine.show(results)
    rows = []
    for kind in options.kinds:
        rounds = results[kind] = (of_postgres if kind == "postgres" else of_kafka)(options, folder)
        rows.append([kind, *comparison([[side["per_s"] for side in one] for one in rounds], ",.0f"),
                     format(spread(one[0]["cpu_us"] for one in rounds), ".2f")])
    print("\n" + table(["a second", "the sink", "the plain program", "ratio", "the hub's CPU µs for one"], rows))
    arguments.write_json(options, results)
