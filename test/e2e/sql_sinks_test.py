"""The sinks for PostgreSQL and MySQL against real servers: sql_sinks_test.py PROGRAM postgres|mysql|oracle [TEST...].

The server of `mysql` is MariaDB, and that of `oracle` is MySQL itself.
"""
import contextlib
import datetime
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from backups import api_of, create, restore, run
from client import Client
from faults_test import fill, small_disk
from hub import Certificates, Hook, Hub, wait_until
from ports import reserved_port
from rig.mariadb import Mariadb
from rig.mysql import Mysql
from rig.postgres import Postgres
from runner import run_tests, skip
from sink_rig import (assert_arrived, await_sink, dead_letters, held, manual_example, publish_through_kills,
                      redrive, sink_test)
from slow_line import SlowLine
from splits_test import grow

PROGRAM, KIND = sys.argv[1:3]
POSTGRES = KIND == "postgres"
SERVER = {"postgres": Postgres, "mysql": Mariadb, "oracle": Mysql}[KIND]()
KIND = SERVER.kind
SOON = {"retry": {"initial_ms": 50, "max_ms": 200}, "dead_letter": "bad"}
NUMBERED = "seq bigserial" if POSTGRES else "seq bigint AUTO_INCREMENT UNIQUE"
ID = "delivery_id varchar(29) PRIMARY KEY"
sql = SERVER.sql


def into(table, items="payload.device, payload.n", source="plant/+/up", **settings):
    """A sink that is named after its table, and a rule for it."""
    return [{"sink": table, "table": table, **SERVER.sink(), **SOON, **settings},
            {"id": table, "sql": f"SELECT {items} FROM '{source}'", "actions": [{KIND: {"sink": table}}]}]


def plain_table(name, more=""):
    sql(f"CREATE TABLE {name} ({NUMBERED}, {ID}, device text, n integer) {more}")


def arrivals(table):
    return [(id, device, int(n)) for id, device, n in sql(f"SELECT delivery_id, device, n FROM {table} ORDER BY seq")]


def hub_for(rules, **config):
    return Hub(PROGRAM, rules, config, SERVER.environment())


def publish(hub, messages, client_id="7"):
    """Each is a topic and a payload, as bytes or as what JSON is to hold."""
    device = Client(client_id).connect(hub)
    sent = [device.mqtt.publish(topic, payload if isinstance(payload, bytes) else json.dumps(payload), 1)
            for topic, payload in messages]
    wait_until("every PUBACK", lambda: all(one.is_published() for one in sent), 120)
    device.disconnect()


def count_up(hub, numbers, devices=("d0",)):
    for device in devices:
        publish(hub, [(f"plant/{device}/up", {"device": device, "n": n}) for n in numbers], device)
    return [(device, n) for device in devices for n in numbers]


def drained(hub, sink):
    return await_sink(hub, sink, lambda said: said["backlog"] == 0)


def waits(hub, sink, words):
    """The sink has failed with these words, and has given nothing up."""
    said = await_sink(hub, sink, lambda said: words in (said["last_error"] or {}).get("error", ""))
    assert said["backlog"] > 0 and said["dead_lettered"] == 0, said
    return said


def reasons(hub, count):
    letters = wait_until("dead letters", lambda: len(some := dead_letters(hub, "bad")) >= count and some, 60, 1.2)
    assert len(letters) == count, letters
    return [letter["reason"] for letter in letters]


def trial(rules, code, *words, environment=None):
    ended, said = sink_test(PROGRAM, rules, SERVER.environment() | (environment or {}))
    assert ended == code and all(word in " ".join(said.split()) for word in words) and "s3cret" not in said, said


def schema_of(rules, sink):
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(rules, file)
        file.flush()
        return run("sink", "schema", sink, file.name).stdout.decode()


def as_hex(column):
    return f"encode(convert_to({column}::text, 'UTF8'), 'hex')" if POSTGRES else f"lower(hex({column}))"


def test_a_mended_rule_frees_the_rows_behind_a_mistyped_field():
    plain_table("typo")
    mistyped, mended = into("typo", "payload.device, payload.n AS m"), into("typo")
    trial(mistyped, 1, "no column for the field")

    def use(rules):
        (hub.rules / "rules.json").write_text(json.dumps(rules))
    with hub_for(mistyped) as hub:
        count_up(hub, range(3))
        waits(hub, "typo", "add the column")
        use([{key: value for key, value in mended[0].items() if key != "dead_letter"}, mended[1]])
        wait_until("their parking", lambda: held(hub, "parked.sink.typo") == 3)
        good = count_up(hub, range(2), ["d1"])
        assert drained(hub, "typo")["dead_lettered"] == 3
    assert_arrived(good, arrivals("typo"), once=True)


def test_the_example_of_the_manual():
    page = "postgresql.md" if POSTGRES else "mysql.md"
    rules = manual_example(page, host="localhost", port=SERVER.port, tls=None)
    rules[0]["retry"] = SOON["retry"]
    trial(rules, 1, "ok login", "FAILED table", "sink schema")
    trial(rules, 1, "FAILED login", environment={"CAUSEWAY_SINK_DB": "a wrong s3cret"})
    with hub_for(rules) as hub:
        before = time.time()
        publish(hub, [("plant/7/up", {"temp": 21.5})])
        after = time.time()
        answers = [waits(hub, "readings", "does not exist"), hub.read("/v1/rules")]
        statement = run("sink", "schema", "readings", *api_of(hub)).stdout.decode()
        assert statement == schema_of(rules, "readings")
        run("sink", "schema", "other", *api_of(hub), code=2, says="no sink 'other'")
        sql(statement)
        drained(hub, "readings")
        assert "s3cret" not in json.dumps(answers) + hub.log_text()
    elsewhere = {"PGHOSTADDR": "127.0.0.2", "PGOPTIONS": "-c default_transaction_read_only=on", "PGSSLMODE": "require",
                 "PGTARGETSESSIONATTRS": "standby", "MYSQL_TCP_PORT": "1"}
    trial(rules, 0, "ok table", "unique index of delivery_id", "ok row", environment=elsewhere)
    [[at, device, temp]] = sql("SELECT time, device, temp FROM readings")
    stored = datetime.datetime.fromisoformat(at).replace(tzinfo=datetime.timezone.utc).timestamp()
    assert (device, temp) == ("7", "21.5") and before - 0.001 <= stored <= after, (at, device, temp)


def test_text_stays_text():
    name = "o'dd \"na`me\"; --"
    quoted = '"' + name.replace('"', '""') + '"' if POSTGRES else "`" + name.replace("`", "``") + "`"
    rules = into("odd", "payload.v AS v, payload AS whole, base64_encode(raw_payload()) AS raw")
    rules[0].update(table=name, id_column="the ? $1 id")
    rules[1]["actions"][0][KIND]["body"] = {name: "v: ${v}", "whole": "${whole}"}
    sql(schema_of(rules, "odd"))
    sql(f"ALTER TABLE {quoted} ADD {NUMBERED}, ADD raw {'bytea' if POSTGRES else 'blob'}")
    rules[1]["actions"][0][KIND]["body"]["raw"] = "${raw}"
    texts = ["'); DROP TABLE readings; --", '"\\', "a\r\nb\t\\N", "{NULL,}", "$1 ? %s", "żółć 🌡", "x" * 60_000]
    texts += [] if POSTGRES else ["a\0b"]
    payloads = [json.dumps({"v": text}).encode() for text in texts] + [b"\xff\x00\xfe"]
    with hub_for(rules) as hub:
        publish(hub, [("plant/7/up", payload) for payload in payloads])
        assert drained(hub, "odd")["dead_lettered"] == 0, dead_letters(hub, "bad")
    raw = "encode(raw, 'hex')" if POSTGRES else "hex(raw)"
    rows = [[*map(bytes.fromhex, row)] for row in
            sql(f"SELECT {as_hex(quoted)}, {as_hex('whole')}, {raw} FROM {quoted} ORDER BY seq")]
    assert [row[0].decode() for row in rows] == ["v: " + text for text in texts + [""]]
    assert [json.loads(row[1]) for row in rows] == [{"v": text} for text in texts] + ["/wD+"]
    assert [row[2] for row in rows] == payloads


def test_a_bad_row_is_given_up_alone_and_comes_back():
    sql(f"CREATE TABLE strict ({NUMBERED}, {ID}, n integer NOT NULL UNIQUE, code varchar(3), price numeric(5, 2), "
        f"at {'timestamptz' if POSTGRES else 'datetime'}(3), doc json, CONSTRAINT small CHECK (n < 1000))")
    bad = [({"n": "many"}, "is no number"), ({"n": 2 ** 40}, "range"), ({"n": 0}, "uplicate"),
           ({"n": None}, "null"), ({}, "null" if POSTGRES else "default"), ({"n": 1000}, "small"),
           ({"n": 101, "code": "abc "}, "too long"),
           ({"n": 103, "price": 1000}, "overflow" if POSTGRES else "range"), ({"n": 104, "at": "now"}, "no time")]
    bad += [({"n": 105, "code": "\0"}, "NUL"), ({"n": 106, "doc": "\0"}, "Unicode")] if POSTGRES else []
    sql("ALTER TABLE strict ALTER doc TYPE jsonb" if POSTGRES else "SET GLOBAL sql_mode = ''")
    good = {"code": "żó🌡", "price": "12.50", "at": "2026-03-01T13:00:00.25+01:00", "doc": [1]}
    rules = into("strict", "payload.n, payload.code, payload.price, payload.at, payload.doc", batch={"wait_ms": 500})
    with hub_for(rules) as hub:
        publish(hub, [("plant/7/up", one) for n, (row, _) in enumerate(bad) for one in ({"n": float(n), **good}, row)])
        drained(hub, "strict")
        for reason, (row, words) in zip(reasons(hub, len(bad)), bad):
            assert "row: " in reason and words in reason, (row, reason)
        rows = sql("SELECT n, code, price, at, doc FROM strict ORDER BY seq")
        at = "2026-03-01 12:00:00.25" + ("+00" if POSTGRES else "0")
        assert rows == [[str(n), "żó🌡", "12.50", at, "[1]"] for n in range(len(bad))], rows
        sql(f"ALTER TABLE strict {'ALTER code TYPE' if POSTGRES else 'MODIFY code'} varchar(4)")

        def redriven():  # A redrive passes over what is still leased.
            hub.post("/v1/queues/bad/redrive", {})
            return sql("SELECT code FROM strict WHERE n = 101") == [["abc "]]
        wait_until("the mended row", redriven, 60, 0.5)


def test_the_log_lacks_the_value_that_the_server_quotes():
    sql(f"CREATE TABLE quoted ({ID}, kind " + ("uuid)" if POSTGRES else "varchar(20) UNIQUE)"))
    with hub_for(into("quoted", "payload.kind")) as hub:
        publish(hub, [("plant/7/up", {"kind": "blood-type-ab"})] * 2)
        await_sink(hub, "quoted", lambda said: "blood-type-ab" in (said["last_error"] or {}).get("error", ""))
        hub.await_logged("sink quoted: ")
        assert "blood-type-ab" not in hub.log_text()
        hub.await_logged("row: error " + ("22P02" if POSTGRES else "1062"))


def test_the_server_rounds_as_for_any_insert():
    columns = f"n integer, price numeric(5, 2), at {'timestamp' if POSTGRES else 'datetime'}(0), day date"
    sql(f"CREATE TABLE rounded ({ID}, {columns}); INSERT INTO rounded VALUES "
        "('by hand', 21.5, 23.100000381469727, '2026-03-01 12:00:00.75', '2026-03-01 23:00:00')")
    with hub_for(into("rounded", "payload.n, payload.price, payload.at, payload.day")) as hub:
        publish(hub, [("plant/7/up", {"n": 21.5, "price": 23.100000381469727, "at": 1772366400750,
                                      "day": "2026-03-01T23:00:00Z"})])
        assert drained(hub, "rounded")["dead_lettered"] == 0, dead_letters(hub, "bad")
    first, second = sql("SELECT n, price, at, day FROM rounded")
    assert first == second and first[:2] == ["22", "23.10"], (first, second)


def test_a_table_that_refuses_every_row_loses_none():
    """The sink has default settings, and more rows than it holds in memory."""
    sql(f"CREATE TABLE grown ({NUMBERED}, {ID}, device text, n integer CHECK (n >= 0), site varchar(9) NOT NULL)")
    rules = into("grown")
    del rules[0]["dead_letter"], rules[0]["retry"]
    with hub_for(rules, cluster={"sets": 1}) as hub:
        published = count_up(hub, range(7000))
        said = await_sink(hub, "grown", lambda said: said["failed"] > 7000)
        assert (said["state"], said["backlog"]) == ("failing", 7000) and "site" in said["last_error"]["error"], said
        hub.await_logged("sink grown: nothing gets through")
        sql("ALTER TABLE grown ALTER site SET DEFAULT 'a'")
        assert drained(hub, "grown")["dead_lettered"] == 0
        count_up(hub, range(-1000, 0), ["bad"])
        published += count_up(hub, range(10), ["d1"])
        assert drained(hub, "grown")["dead_lettered"] == 1000
    assert_arrived(published, arrivals("grown"), once=True, in_order=False)


def test_an_error_whose_code_does_not_tell_holds_up_no_good_row():
    plain_table("unclear")
    if POSTGRES:  # currval() fails with 55000 in a session that has not used the sequence.
        sql("CREATE SEQUENCE unused; GRANT USAGE ON unused TO PUBLIC;"
            "ALTER TABLE unclear ADD CHECK (CASE WHEN n < 0 THEN currval('unused') > 0 ELSE true END)")
    else:
        sql("DELIMITER //\nCREATE TRIGGER unclear BEFORE INSERT ON unclear FOR EACH ROW IF NEW.n < 0 THEN "
            "SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 4242; END IF //")
    with hub_for(into("unclear"), cluster={"sets": 1}) as hub:
        count_up(hub, range(-3, 0), ["bad"])
        waits(hub, "unclear", "55000" if POSTGRES else "4242")
        published = []

        def given_up():
            """A row is evidence only once it has gone in, and the next try of the bad ones may begin before that."""
            published.extend(count_up(hub, [len(published)]))
            return hub.read("/v1/sinks/unclear")["dead_lettered"] == 3
        wait_until("the bad rows are given up", given_up, 120, 0.3)
        drained(hub, "unclear")
        reasons(hub, 3)
    assert_arrived(published, arrivals("unclear"), once=True)


def test_a_batch_that_travels_for_longer_than_the_timeout():
    sql(f"CREATE TABLE far ({ID}, words text)")
    with SlowLine(SERVER.port, 100_000) as line, \
            hub_for(into("far", "payload.words", port=line.port, timeout_ms=3000), cluster={"sets": 1}) as hub:
        hub.post("/v1/sinks/far/pause", {})
        publish(hub, [("plant/7/up", {"words": os.urandom(400).hex()}) for _ in range(1000)])
        hub.post("/v1/sinks/far/resume", {})
        assert drained(hub, "far")["failed"] == 0
    assert sql("SELECT count(*) FROM far") == [["1000"]]


def test_an_upsert_keeps_the_newest_row_of_each_key():
    items = "payload.device, payload.n, payload.note, payload.at AS time"
    rules = into("latest", items, mode="upsert", key=["device"], time_unit="s")
    rules[1]["tests"] = [{"topic": "plant/7/up", "payload": {"device": "7", "n": 1, "note": "", "at": 1790000000},
                          "expect": [{"action": KIND}]}]
    sql(f"CREATE TABLE latest ({ID}, device varchar(9) UNIQUE, n integer, note text, "
        f"time {'timestamptz' if POSTGRES else 'datetime'}, CONSTRAINT even CHECK (n <> 13))")
    grant = "GRANT UPDATE ON latest TO causeway"
    sql(grant)
    trial([into("latest", items, time_unit="s")[0], rules[1]], 1, "not a second", '"upsert"')
    trial([rules[0] | {"key": ["n"]}, rules[1]], 1, "FAILED table", "unique index")
    trial([rules[0] | {"time_column": "note"}, rules[1]], 1, "time_column")
    trial(rules, 0, "ok row")

    def report(device, *readings):
        publish(hub, [("plant/7/up", {"device": device, "n": n, "at": 1790000000 + at, **dict(*more)})
                      for n, at, *more in readings])
        drained(hub, "latest")
    with hub_for(rules) as hub:
        report("a", *((n, n // 10) for n in range(100, 1000)), (5, 3))
        report("b", (1, 1, {"note": "first"}))
        report("b", (13, 2))
        report("b", (14, 2))
        sql("ALTER TABLE latest DROP CONSTRAINT even")
        redrive(hub, "bad")
        assert drained(hub, "latest")["delivered"] == 904
    rows = sql("SELECT device, n, COALESCE(note, '-'), time FROM latest ORDER BY device")
    assert [[*row[:3], row[3][:19]] for row in rows] == [["a", "999", "-", "2026-09-21 14:14:59"],
                                                         ["b", "14", "-", "2026-09-21 14:13:22"]], rows

    sql("DROP TABLE latest")
    del rules[0]["time_unit"]
    rules[1]["sql"] = "SELECT payload.device, payload.n FROM 'plant/+/up'"
    sql(schema_of(rules, "latest") + grant)
    with hub_for(rules) as hub:
        count_up(hub, range(500), ["a", "A"])
        drained(hub, "latest")
    assert sorted(sql("SELECT device, n FROM latest")) == [["A", "499"], ["a", "499"]]


def test_an_upsert_by_the_clock_or_by_a_number_takes_no_row_for_newer_than_it_is():
    kind = "timestamptz" if POSTGRES else "datetime(3)"
    for table, column in ("clocked", kind), ("counted", "bigint"):
        sql(f"CREATE TABLE {table} (device varchar(9) PRIMARY KEY, n integer, time {column})")
        sql(f"GRANT UPDATE ON {table} TO causeway")
    clocked = into("clocked", "payload.device, payload.n + 0 AS n", mode="upsert", key=["device"])
    counted = into("counted", "payload.device, payload.n, payload.at AS time", mode="upsert", key=["device"])
    parking = f"parked.rule.{clocked[1]['id']}"
    with hub_for(clocked + counted) as hub:
        for reading in {"n": "1", "at": 1790000001}, {"n": 2}, {"n": 3, "at": 1790000003}:
            publish(hub, [("plant/7/up", {"device": "a"} | reading)])
            drained(hub, "clocked")
        assert (drained(hub, "counted")["dead_lettered"], held(hub, parking)) == (1, 1)
        clocked[1]["sql"] = clocked[1]["sql"].replace("payload.n + 0", "int(payload.n)")
        (hub.rules / "rules.json").write_text(json.dumps(clocked + counted))
        while held(hub, parking):  # It is parked again until the hub has read the file.
            redrive(hub, parking)
            time.sleep(0.5)
        await_sink(hub, "clocked", lambda said: said["delivered"] == 3)
    assert sql("SELECT n FROM clocked") == sql("SELECT n FROM counted") == [["3"]]


def test_plain_inserts_and_times_in_seconds():
    sql(f"CREATE TABLE theirs (n integer, at {'timestamptz' if POSTGRES else 'datetime'})")
    rules = into("theirs", "payload.n, payload.at", mode="insert")
    del rules[0]["dead_letter"]
    with hub_for(rules) as hub:
        publish(hub, [("plant/7/up", {"n": n, "at": 1790000000 * 1000 ** n}) for n in range(4)])
        assert drained(hub, "theirs")["delivered"] == 1
        assert ['"time_unit"' in one["reason"] for one in dead_letters(hub, "parked.sink.theirs")] == [True] * 3
        rules[0]["time_unit"] = "auto"
        hub.stop()
        (hub.rules / "rules.json").write_text(json.dumps(rules))
        hub.start()
        wait_until("the leases' end", lambda: hub.read("/v1/queues/parked.sink.theirs")["counts"]["ready"] == 3)
        redrive(hub, "parked.sink.theirs")
        drained(hub, "theirs")
    assert [at[:19] for [at] in sql("SELECT at FROM theirs")] == ["2026-09-21 14:13:20"] * 4


def test_a_trial_has_the_real_clock():
    year = time.gmtime().tm_year
    sql(f"CREATE TABLE today ({ID}, time {'timestamptz' if POSTGRES else 'datetime'} "
        f"CHECK (time > '{datetime.date.today() - datetime.timedelta(2)}' AND time < '{year + 2}-01-01'))")
    rules = into("today", "timestamp AS time")
    rules[1]["tests"] = [{"topic": "plant/7/up", "payload": {}, "expect": [{"action": KIND}]}]
    trial(rules, 0, "ok row")


def test_fields_that_come_and_go():
    sql(f"CREATE TABLE mixed ({NUMBERED}, {ID}, n integer, unit varchar(5) DEFAULT 'C', note text)")
    rules = into("mixed", "payload.n AS N, payload.unit, payload.later", batch={"wait_ms": 200})
    rules.append({**rules[1], "id": "notes", "sql": "SELECT payload.note FROM 'notes'"})
    with hub_for(rules) as hub:
        publish(hub, [("plant/7/up", {"n": 1}), ("plant/7/up", {"n": 2, "unit": None}), ("notes", {"note": "x"}),
                      ("plant/7/up", {"n": 3, "unit": "K", "chosen": "by the device"}),
                      ("plant/7/up", {"n": 4, "later": 9}), ("plant/7/up", {"n": 5})])
        waits(hub, "mixed", "no column for the field")
        first = [["1", "C", "NULL"], ["2", "NULL", "NULL"], ["NULL", "C", "x"], ["3", "K", "NULL"]]
        assert sql("SELECT n, unit, note FROM mixed ORDER BY seq") == first
        sql("ALTER TABLE mixed ADD later integer")
        assert drained(hub, "mixed")["dead_lettered"] == 0
    assert sql("SELECT n, later FROM mixed ORDER BY seq")[len(first):] == [["4", "9"], ["5", "NULL"]]


def test_tables_that_would_lose_or_double_rows():
    partly = "CREATE UNIQUE INDEX some_rows ON unfit (delivery_id) WHERE n > 0" if POSTGRES else \
        "CREATE UNIQUE INDEX some_bytes ON unfit (delivery_id(8))"
    for statement, words in [
            ("CREATE TABLE unfit (n integer UNIQUE)", "has no column"),
            ("CREATE TABLE unfit (delivery_id varchar(28) UNIQUE)", "at least 29"),
            (f"CREATE TABLE unfit (delivery_id varchar(29), n integer UNIQUE); {partly}", "ADD UNIQUE"),
            (f"CREATE UNLOGGED TABLE unfit ({ID})", "SET LOGGED") if POSTGRES else
            (f"CREATE TABLE unfit ({ID}) ENGINE=MyISAM", "ENGINE=InnoDB")]:
        sql(f"DROP TABLE IF EXISTS unfit; {statement}")
        trial(into("unfit"), 1, "FAILED table", words)


def test_a_large_batch_and_one_of_bad_rows():
    """The first has more values than a statement of MySQL can, and the second takes longer than timeout_ms."""
    columns = [f"c{i}" for i in range(70)]
    sql(f"CREATE TABLE wide ({ID}, {', '.join(name + ' smallint' for name in columns)})")
    slow = ("CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS "
            "$$BEGIN PERFORM pg_sleep(0.05); RAISE 'unwanted' USING ERRCODE = 'U0001'; END$$;"
            "CREATE TRIGGER picky BEFORE INSERT ON wide FOR EACH ROW WHEN (NEW.c0 < 0) EXECUTE FUNCTION slowly()"
            if POSTGRES else "DELIMITER |\nCREATE TRIGGER picky BEFORE INSERT ON wide FOR EACH ROW IF NEW.c0 < 0 THEN "
            "DO SLEEP(0.05); SIGNAL SQLSTATE 'U0001' SET MESSAGE_TEXT = 'unwanted'; END IF|")
    sql(slow)
    rules = into("wide", ", ".join(f"payload.n AS {name}" for name in columns), timeout_ms=5000,
                 batch={"wait_ms": 3_600_000, "max_items": 1120, "max_bytes": 8 << 20})
    with hub_for(rules, cluster={"sets": 1}) as hub:
        count_up(hub, range(-120, 1000))
        drained(hub, "wide")
        assert all("unwanted" in reason for reason in reasons(hub, 120))
    assert sql("SELECT count(*), sum(c69) FROM wide") == [["1000", "499500"]]


def test_exactly_once_through_kills():
    plain_table("killed")
    if POSTGRES:  # which would lose what it has confirmed, if the sink let it
        sql("ALTER USER causeway SET synchronous_commit = off")
        SERVER.restart(wal_writer_delay="10s")
    published = publish_through_kills(PROGRAM, into("killed"), SERVER, SERVER.environment(), nodes=3 if POSTGRES else 1)
    assert_arrived(published, arrivals("killed"), once=True)


def test_tls_and_another_certificate():
    def serve(certificates):
        for file in (*certificates.server, first.ca):
            SERVER.give(pathlib.Path(shutil.copy(file, SERVER.folder)))
        names = ("ssl_cert_file", "ssl_key_file", "ssl_ca_file") if POSTGRES else ("ssl_cert", "ssl_key", "ssl_ca")
        files = (SERVER.folder / name for name in ("server.crt", "server.key", "ca.crt"))
        SERVER.restart(ssl="on", **dict(zip(names, files)))

    def secure(tls, **settings):
        return into("secure", **{"host": "localhost", "tls": tls, **settings})
    plain_table("secure")
    with tempfile.TemporaryDirectory() as one, tempfile.TemporaryDirectory() as two:
        first, second = Certificates(PROGRAM, one), Certificates(PROGRAM, two)
        run("cert", "issue-server", "--name", "localhost", "--dir", first.dir, "--force")
        trusted = {"ca_file": first.ca}
        trial(into("secure"), 0, "ok login")
        trial(secure(trusted), 1, "FAILED TLS")
        trial(secure({"verify": False}), 1, "FAILED TLS")
        if POSTGRES:
            logins = SERVER.folder / "data/pg_hba.conf"
            logins.write_text("hostssl all dev7 all cert\n" + logins.read_text())
        sql("CREATE USER dev7 IN ROLE causeway" if POSTGRES else
            "CREATE USER dev7 REQUIRE X509; GRANT INSERT, SELECT ON plant.* TO dev7")
        serve(first)
        trial(into("secure"), 0, "ok TLS", "not verified")
        trial(secure(trusted, host="127.0.0.1"), 1, "FAILED TLS")
        trial(secure(trusted, host="127.0.0.1", verify_name=False), 0, "ok TLS")
        trial(secure({"ca_file": second.ca}, verify_name=False), 1, "FAILED TLS")
        trial(secure({}, verify_name=False), 1, "FAILED TLS", "own CA")
        trial(secure({}), 1, "FAILED TLS")
        trial(secure({"verify": False}), 0, "not verified")
        for tls, code, words in ((trusted, 1, "FAILED login"),
                                 ({**trusted, "cert_file": first.device[0], "key_file": first.device[1]}, 0, "ok TLS")):
            rules = secure(tls, user="dev7")
            del rules[0]["password"]
            trial(rules, code, words)
        with hub_for(secure(trusted, timeout_ms=600_000)) as hub:
            published = count_up(hub, range(10))
            drained(hub, "secure")
            serve(second)
            published += count_up(hub, range(10, 20))
            waits(hub, "secure", "tls: ")
            shutil.copy(second.ca, first.ca)
            drained(hub, "secure")
            with frozen():
                published += count_up(hub, range(20, 30))
                await_sink(hub, "secure", lambda said: said["in_flight"] > 0)
                assert hub.stop()[0] == 0
            drained(hub.start(), "secure")
    assert_arrived(published, arrivals("secure"), once=True)


def oracle_has_a_certificate_without_a_name():
    plain_table("own")
    tls = {"ca_file": str(SERVER.folder / "data/ca.pem")}
    trial(into("own", tls=tls), 1, "FAILED TLS", "verify_name")
    with hub_for(into("own", tls=tls, verify_name=False)) as hub:
        published = count_up(hub, range(10))
        drained(hub, "own")
    assert_arrived(published, arrivals("own"), once=True)


def test_a_server_that_is_read_only():
    plain_table("later")
    switch = "ALTER SYSTEM SET default_transaction_read_only = {}; SELECT pg_reload_conf()" if POSTGRES else \
        "SET GLOBAL read_only = {}"
    with hub_for(into("later")) as hub:
        published = count_up(hub, range(10))
        drained(hub, "later")
        SERVER.restart()
        published += count_up(hub, range(10, 20))
        assert drained(hub, "later")["failed"] == 0, "a connection that was closed while idle counts as a failure"
        sql(switch.format("on"))
        wait_until("read-only", lambda: not POSTGRES or sql("SHOW transaction_read_only") == [["on"]])
        published += count_up(hub, range(20, 30))
        waits(hub, "later", "read-only")
        sql(switch.format("off"))
        drained(hub, "later")
    assert_arrived(published, arrivals("later"), once=True)


def test_a_server_that_is_full():
    with small_disk(32 << 20) as disk:
        SERVER.give(disk)
        sql(f"CREATE TABLESPACE small LOCATION '{disk}'" if POSTGRES else "SELECT 1")
        plain_table("cramped", "TABLESPACE small" if POSTGRES else f"DATA DIRECTORY '{disk}'")
        filler = fill(disk, 0)
        with hub_for(into("cramped")) as hub:
            published = count_up(hub, range(3000))
            waits(hub, "cramped", "No space left" if POSTGRES else "is full")
            filler.unlink()
            drained(hub, "cramped")
        assert_arrived(published, arrivals("cramped"), once=True)
        sql("DROP TABLE cramped" + ("; DROP TABLESPACE small" if POSTGRES else ""))


@contextlib.contextmanager
def frozen():
    SERVER.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        SERVER.signal(signal.SIGCONT)


@contextlib.contextmanager
def locked(table):
    with subprocess.Popen(SERVER.client(), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as holder:
        lock = f"BEGIN; LOCK TABLE {table}" if POSTGRES else f"LOCK TABLES {table} WRITE"
        print(f"{lock}; SELECT 'held';", file=holder.stdin, flush=True)
        assert holder.stdout.readline() == "held\n"
        yield


def test_a_slow_server_holds_up_nobody_else():
    plain_table("slow")
    plain_table("patient")
    hook = Hook()
    rules = into("slow", timeout_ms=500) + into("patient", timeout_ms=600_000)
    rules += [{"sink": "hook", "type": "http", "url": hook.url},
              {**rules[1], "id": "hook", "actions": [{"http": {"sink": "hook"}}]}]
    with hub_for(rules) as hub:
        with locked("slow"):
            published = count_up(hub, range(10))
            waits(hub, "slow", "timeout: ")
            drained(hub, "patient")
        drained(hub, "slow")
        with frozen():
            for numbers in (range(10, 20), range(20, 30)):  # first with a connection, and then while it is made
                published += count_up(hub, numbers)
                wait_until("the other sink", lambda: len({call[1] for call in hook.calls}) == len(published))
                await_sink(hub, "patient", lambda said: said["in_flight"] > 0)
                assert hub.stop()[0] == 0  # which does not wait for ten minutes
                hub.start()
        for table in ("slow", "patient"):
            drained(hub, table)
            assert_arrived(published, arrivals(table), once=True)


def test_mysql_with_other_settings():
    sql(f"CREATE TABLE other ({ID}, up bit(8), at timestamp(3) NULL, note text CHARACTER SET latin1)")
    rules = into("other", "payload.up, payload.at, payload.note")
    SERVER.restart(max_allowed_packet=16384, default_time_zone="+05:00", innodb_flush_log_at_trx_commit=2)
    try:
        trial(rules, 0, "warning: innodb_flush_log_at_trx_commit")
        with hub_for(rules) as hub:
            publish(hub, [("plant/7/up", one) for one in
                          ({"note": "x" * 20_000}, {"note": "🌡"}, {"up": True, "at": 1772366400250, "note": "é"})])
            drained(hub, "other")
            large, foreign = reasons(hub, 2)
            assert "larger than" in large and "row: " in foreign, (large, foreign)
        assert sql("SELECT up + 0, unix_timestamp(at), note FROM other") == [["1", "1772366400.250", "é"]]
    finally:
        SERVER.restart(max_allowed_packet="16M", default_time_zone="SYSTEM", innodb_flush_log_at_trx_commit=1)


def test_postgres_types_and_partitions():
    sql("CREATE DOMAIN short AS varchar(3) DEFAULT 'dom'; CREATE DOMAIN shorter AS short; CREATE SCHEMA \"Other\";"
        'GRANT USAGE ON SCHEMA "Other" TO causeway; SET search_path = "Other", public;'
        "CREATE TABLE parted (delivery_id text, time timestamptz DEFAULT now(), n integer GENERATED BY DEFAULT AS "
        "IDENTITY (START 70), code shorter, list float8[], id uuid, up boolean, day date, UNIQUE (time, delivery_id)) "
        "PARTITION BY RANGE (time);"
        "CREATE TABLE recent PARTITION OF parted FOR VALUES FROM ('2020-01-01') TO (MAXVALUE);"
        "ALTER TABLE parted ENABLE ROW LEVEL SECURITY; CREATE POLICY lucky ON parted USING (n <> 13)")
    rules = into("parted", ", ".join("payload." + name for name in "time n code list id up day".split()),
                 schema="Other", batch={"wait_ms": 200})
    uuid = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
    with hub_for(rules) as hub, tempfile.TemporaryDirectory() as folder:
        SERVER.kill()
        publish(hub, [("plant/7/up", one) for one in (
            {"n": 1, "code": "abc", "list": [1.5, None], "id": uuid, "up": True, "day": "2026-03-01"}, {},
            {"n": 2, "code": "abcd"}, {"n": 3, "time": 5}, {"n": 4, "time": None}, {"n": 5, "id": "x"}, {"n": 13})])
        create(hub, folder)
        SERVER.start()
        drained(hub, "parted")
        for reason, words in zip(reasons(hub, 5), ("too long", "no partition", "unique index", "uuid", "policy")):
            assert words in reason, reason
        again = hub_for(rules)
        restore(folder, again)
    with again:
        drained(again, "parted")
    rows = sql('SELECT least(n, 70), code, list, id, up, day FROM "Other".parted ORDER BY n')
    assert rows == [["1", "abc", "{1.5,NULL}", uuid, "t", "2026-03-01"], ["70", "dom"] + ["NULL"] * 4], rows


def test_postgres_behind_a_pooler():
    """PgBouncer gives its one session to each transaction in turn."""
    def pooled(statement, database="plant"):
        return subprocess.check_output([*SERVER.client()[:-1], f"host=127.0.0.1 port={port} dbname={database} "
                                        "user=causeway", "-c", statement], text=True).strip()
    port, shown = reserved_port(), ("statement_timeout", "lock_timeout", "synchronous_commit")
    sql(f"CREATE TABLE pooled ({ID}, device text, n integer, sync text DEFAULT current_setting('synchronous_commit'));"
        "ALTER USER causeway SET synchronous_commit = off")
    (SERVER.folder / "users").write_text('"causeway" "{}"\n'.format(SERVER.password.replace('"', '""')))
    (SERVER.folder / "pooler.ini").write_text(
        f"[databases]\nplant = host=127.0.0.1 port={SERVER.port} pool_size=1\n[pgbouncer]\nlisten_addr = 127.0.0.1\n"
        f"listen_port = {port}\nunix_socket_dir =\nauth_type = trust\nauth_file = users\npool_mode = transaction\n"
        "admin_users = causeway\n")
    pooler = SERVER._spawn(["/usr/sbin/pgbouncer", "pooler.ini"])
    try:
        with hub_for(into("pooled", port=port)) as hub:
            for numbers in (range(10), range(10, 20)):
                count_up(hub, numbers)
                drained(hub, "pooled")
                assert [pooled("SHOW " + name) for name in shown] == ["0", "0", "off"]
                pooled("RECONNECT", "pgbouncer")
        trial(into("pooled", port=port), 0, "ok table")
    finally:
        pooler.kill()
        pooler.wait()
    assert sql("SELECT sync, count(*) FROM pooled GROUP BY 1") == [["on", "20"]]


def test_the_address_that_can_write_is_chosen():
    """The hub sees a file of hosts in which a name leads to both servers."""
    plain_table("chosen")
    read_only = "default_transaction_read_only" if POSTGRES else "read_only"
    with type(SERVER)() as other, tempfile.NamedTemporaryFile("w") as hosts:
        other.sql(f"CREATE TABLE chosen ({NUMBERED}, {ID}, device text, n integer)")
        other.port = SERVER.port
        other.restart(**{"listen_addresses" if POSTGRES else "bind_address": "127.0.0.2"})
        print("127.0.0.1 both.test\n127.0.0.2 both.test", file=hosts, flush=True)
        launcher = SERVER.folder / "with-hosts"
        launcher.write_text(f"#!/bin/sh\nexec unshare --mount sh -c 'mount --bind {hosts.name} /etc/hosts && "
                            f"exec \"$0\" \"$@\"' {pathlib.Path(PROGRAM).resolve()} \"$@\"\n")
        launcher.chmod(0o755)
        if subprocess.run([launcher, "--version"], capture_output=True).returncode != 0:
            skip("it needs a mount namespace")
        try:
            rules = into("chosen", host="both.test", timeout_ms=5000)
            with Hub(str(launcher), rules, {}, SERVER.environment()) as hub:
                for primary, standby in ((other, SERVER), (SERVER, other)):
                    standby.restart(**{read_only: "on"})
                    primary.restart(**{read_only: "off"})
                    count_up(hub, range(10))
                    drained(hub, "chosen")
                    assert primary.sql("SELECT count(*) FROM chosen") == [["10"]]
                other.restart(**{read_only: "off"})
                with frozen():
                    count_up(hub, range(10))
                    drained(hub, "chosen")
                assert other.sql("SELECT count(*) FROM chosen") == [["20"]]
        finally:
            SERVER.options.pop(read_only, None)
            SERVER.restart()


def test_postgres_splits_with_a_backlog():
    plain_table("split")
    devices = [f"d{i}" for i in range(8)]
    with hub_for(into("split", timeout_ms=500, batch={"max_items": 10}), cluster={"sets": 1}) as hub:
        with locked("split"):
            published = count_up(hub, range(300), devices)
            grow(hub, 2)
            published += count_up(hub, range(300, 400), devices)
        grow(hub, 4)
        published += count_up(hub, range(400, 500), devices)
        drained(hub, "split")
    assert_arrived(published, arrivals("split"), once=True)


def test_postgres_two_restores_and_two_hubs():
    plain_table("shared")
    rules = into("shared")
    with tempfile.TemporaryDirectory() as folder, hub_for(rules) as hub, hub_for(rules) as other:
        with locked("shared"):
            published = count_up(hub, range(100), ["old"]) + count_up(other, range(100), ["other"])
            create(hub, folder)
        for name in ("first", "second"):
            restored = hub_for(rules)
            restore(folder, restored)
            with restored:
                published += count_up(restored, range(100), [name])
                assert drained(restored, "shared")["delivered"] == 200
        drained(hub, "shared")
        drained(other, "shared")
    assert_arrived(published, arrivals("shared"), once=True)


if __name__ == "__main__":
    tests = {name: test for name, test in globals().items()
             if name.startswith("test_") and not name.startswith("test_mysql" if POSTGRES else "test_postgres")}
    if isinstance(SERVER, Mysql) and not shutil.which("micromamba"):
        skip("it needs micromamba to install MySQL")
    with SERVER:
        run_tests([globals()[name] for name in sys.argv[3:] or tests])
