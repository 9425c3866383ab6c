"""Backups of one hub: increments, pipes, certificates; damage, power cuts, full disks and later levels.

Power cuts need a build with CAUSEWAY_FAULTS, full disks need root; without, those tests say so and are skipped.

Usage: backup_faults_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import itertools
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import tempfile

from backups import api_of, ask, config_of, create, file_of, frames_of, levels_of, restore, rows_of, run
from faults_test import fill, small_disk
from hub import Hub, wait_until
from local_cluster import ROOT
from raw_client import PUBACK, PUBLISH, packet, text
from runner import chosen_tests, run_tests, skip
from wire import Wire

PROGRAM = sys.argv[1]
RULES = [{"id": "all", "sql": "SELECT * FROM 'up/#'", "actions": [{"queue": {"name": "all"}}]}]
FLUSHING = {"store": {"disk_reserve_bytes": 1 << 20, "flush_interval_s": 1}}
# Every table of a set alone but those that a start, or the leap of numbers, changes: meta, streams, queues, fences.
TABLES = "suidbregDRBkl"


def place():
    return pathlib.Path(tempfile.mkdtemp(dir=top))


def empty_hub(folder=None):
    folder = folder or place()
    return Hub(PROGRAM, folder=folder, config={"rules_dir": str(folder / "rules")})


def retain(at, count, size):
    wire = Wire(at, "bulk", clean=True, expiry=0).accepted()
    for _ in range(count):
        body = text(f"bulk/{os.urandom(8).hex()}") + b"\0\1\0" + os.urandom(size)
        wire.socket.sendall(packet(PUBLISH << 4 | 3, body))
        wire.expect(PUBACK)
    wire.close()


def work(number):
    retain(hub, 4, 100_000)
    Wire(hub, f"away{number}").accepted().subscribe(f"$share/g{number}/up/#", 1).subscribe("up/#", 1).close()
    wait_until("it is away", lambda: hub.metrics()["causeway_sessions_attached"] == 0)
    wait_until("a device", lambda: hub.send("PUT", f"/v1/devices/pump/p{number}", {})[0] == 200)
    for i in range(4):
        ask(hub, "POST", "/v1/publish", {"topic": f"up/{i}", "payload": str(number) * 2000, "retain": True})
    ask(hub, "POST", "/v1/queues/jobs/messages", {"payload": "later", "delay_s": 9000})
    leased = ask(hub, "POST", "/v1/queues/all/receive", {"max": 2, "visibility_timeout_s": 9000})["messages"]
    ask(hub, "POST", "/v1/queues/all/ack", {"receipts": [leased[0]["receipt"]]})


def compacted(of):
    return of.metrics()['causeway_core_compacted_index{set="1"}']


def is_whole(restored):
    with restored:
        assert ask(restored, "GET", "/v1/queues") == queues
        assert ask(restored, "GET", "/v1/products") == ask(hub, "GET", "/v1/products")
        assert rows_of(create(restored, place()), TABLES) == rows_of(full, TABLES)
        assert json.loads((restored.rules / "rules.json").read_text()) == RULES
        assert ask(restored, "GET", "/v1/audit?from=1")["records"][0]["action"] == "PUT /v1/products/pump"


def does_not_start(restored):
    run("serve", "--config", config_of(restored), code=2, says="a restore that is not finished")


def test_increments_give_the_rows_of_a_full_backup():
    sets = [one["cut"]["sets"][1] for one in made]
    assert [one["since"] for one in sets] == [0, sets[0]["index"], sets[1]["index"]]
    assert made[-1]["bytes"] < full["bytes"] / 2
    assert {chr(key[0]) for _, key in rows_of(full, TABLES)} >= set("suibrDRBkl")
    assert [json.loads(line) for line in run("backup", "list", chain, "--json").stdout.splitlines()] == made
    restored = empty_hub()
    restore(chain, restored)
    is_whole(restored)
    earlier = empty_hub()
    restore(made[1]["path"], earlier)
    with earlier:
        assert len(ask(earlier, "GET", "/v1/devices")["devices"]) == 2


def test_backups_of_format_1_stay_readable():
    """The files are a full backup and an increment at level 2. They are never made anew."""
    restored, unpacked = empty_hub(), place()
    restore(ROOT / "test/gateway/admin/backup/format-1", restored, "--certificates", unpacked, "--passphrase-file", "-",
            input=b"word\n")
    assert (unpacked / "note.txt").read_text() == "in the place of a key\n"
    with restored:
        assert restored.drain_queue("jobs") == ["first", "second"]
        assert [one["name"] for one in ask(restored, "GET", "/v1/devices")["devices"]] == ["first", "second"]
        assert Wire(restored, "reader").accepted().subscribe("up/second", 1).message()[0] == "second"


def test_through_a_pipe():
    data = run("backup", "create", "-", *api_of(hub)).stdout
    run("backup", "verify", "-", input=data)
    restored = empty_hub()
    restore("-", restored, input=data)
    is_whole(restored)
    run("backup", "create", "-", *api_of(hub), "--incremental", code=2, says="needs a folder")


def test_a_node_of_any_name():
    other, restored = Hub(PROGRAM, RULES), empty_hub()
    other.config["node"]["id"] = "../hall/7"
    with other:
        restore(create(other, place())["path"], restored)
    assert (restored.rules / "rules.json").exists() and (restored.data / "restored/nodes/%2E.%2Fhall%2F7").exists()


def test_certificates_only_if_asked_and_encrypted():
    folder, restored = place(), empty_hub()
    run("cert", "init", "--dir", folder / "certs")
    run("cert", "issue-node", "--name", "n1", "--dir", folder / "certs")
    for word in ("right", "wrong"):
        (folder / word).write_text(word + "\n")
    (folder / "right").chmod(0o644)
    run("backup", "create", folder, "--api", hub.api, "--certificates", folder / "certs",
        "--passphrase-file", folder / "right", code=2, says="chmod")
    for name in ("right", "wrong"):
        (folder / name).chmod(0o600)
    path = create(hub, folder, "--certificates", folder / "certs", "--passphrase-file", folder / "right")["path"]
    assert b"-----BEGIN" not in pathlib.Path(path).read_bytes() and os.stat(path).st_mode & 0o77 == 0
    unpack = ("--certificates", folder / "back", "--passphrase-file")
    restore(full["path"], restored, *unpack, folder / "right", code=2, says="holds no certificates")
    restore(path, restored, *unpack, folder / "wrong", code=2, says="passphrase")
    restore(path, restored, *unpack, folder / "right")
    subprocess.run(["diff", "-r", folder / "certs", folder / "back"], check=True)
    (folder / "back/ca.key").write_text("another")
    restore(path, empty_hub(), *unpack, folder / "right", code=2, says="ca.key is there already")


def bearer(of, token):
    client = empty_hub()
    client.api, client.token = of.api, lambda: token
    wait_until("the token", lambda: client.get("/v1/cluster")[0] == 200)
    return client


def test_where_all_say_who_they_are_any_admin_reads_a_backup():
    strict = Hub(PROGRAM)
    strict.config["api"]["auth"] = "required"
    with strict:
        owner = bearer(strict, (strict.data / "api-token").read_text().strip())
        for role, code in (("operator", 2), ("admin", 0)):
            client = bearer(strict, ask(owner, "POST", "/v1/tokens", {"role": role})["token"])
            run("backup", "create", "-", "--api", strict.api, "--token", client.token(), code=code)


def test_elsewhere_neither_loopback_nor_its_tokens_read_a_backup():
    assert not run("backup", "create", "-", "--api", hub.api, code=2, says="--token @DATA/api-token").stdout
    assert (hub.data / "api-token").stat().st_mode & 0o77 == 0
    owner = bearer(hub, (hub.data / "api-token").read_text().strip())
    cut = "/v1/backups/" + ask(owner, "POST", "/v1/backups", {})["id"]
    for other in (hub, bearer(hub, ask(hub, "POST", "/v1/tokens", {"role": "admin"})["token"])):
        assert other.post("/v1/backups", {})[0] == other.get(cut + "?part=control")[0] == 403
        assert other.send("DELETE", cut, {})[0] == 403
    for query in ("part=identity", "part=sets/1/state&at=3", "part=control&at=99999999", "at=x"):
        assert owner.get(f"{cut}?{query}")[0] in (400, 503), query
    ask(owner, "DELETE", cut, {})


def test_the_certificate_of_an_admin_reads_a_backup():
    other = Hub(PROGRAM).with_tls()
    certs = other.certificates
    other.config["api"].update(certificate=certs.server[0], private_key=certs.server[1], client_ca=certs.ca,
                               operators={"ann": "admin", "bob": "operator"})
    other.context = ssl.create_default_context(cafile=certs.ca)
    with other:
        for name, code in (("ann", 0), ("bob", 2)):
            run("cert", "issue-operator", "--name", name, "--dir", certs.dir)
            own = certs.dir / "operators" / name
            run("backup", "create", "-", "--api", other.api, "--api-ca", certs.ca, "--api-cert", f"{own}.crt",
                "--api-key", f"{own}.key", code=code)


def test_nothing_is_overwritten():
    restore(chain, hub, code=2, says="another process")
    restored = Hub(PROGRAM, rules=[], folder=pathlib.Path(tempfile.mkdtemp(" it's", dir=top)))
    said = restore(chain, restored, code=1, says="holds other rules")
    assert b"Start the hub" not in said.stdout
    restore(chain, restored, code=2, says="overwrites none")
    assert (restored.rules / "rules.json").read_text() == "[]"
    subprocess.run(next(line for line in said.stderr.splitlines() if b"cp -a" in line), shell=True, check=True)
    is_whole(restored)


def test_the_last_backup_is_the_newest_whatever_the_clock_says():
    folder, frames = place(), frames_of(pathlib.Path(full["path"]).read_bytes())
    head = json.loads(frames[0][1])
    head["cut"]["at_ms"] += 86_400_000
    (folder / "tomorrow.cwb").write_bytes(file_of([(b"H", json.dumps(head).encode())] + frames[1:]))
    for _ in range(2):
        last = create(hub, folder, says="check the clocks")
        assert json.loads(run("backup", "verify", folder, "--json").stdout)["path"] == last["path"]


def test_cut_short_or_with_a_flipped_bit():
    data, restored, path = pathlib.Path(full["path"]).read_bytes(), empty_hub(), place() / "bad.cwb"
    for at in (len(data) // 2, len(data) - 30, 100):
        for says, bad in (("damaged", data[:at] + bytes([data[at] ^ 4]) + data[at + 1:]), ("cut short", data[:at])):
            path.write_bytes(bad)
            run("backup", "verify", path.parent, code=1, says=says)
            restore("-", restored, input=bad, code=2, says=says)
            does_not_start(restored)
    restore(full["path"], restored)
    is_whole(restored)


def test_a_backup_is_missing_from_the_chain():
    folder = place()
    for one in (made[0], made[2]):
        shutil.copy(one["path"], folder)
    assert b"cannot be restored" in run("backup", "list", folder, code=1).stdout
    restore(folder, empty_hub(), code=2, says=f"from backup {made[1]['cut']['id']}, which is missing")
    assert create(hub, folder, "--incremental", says="will be a full backup")["base"] == ""
    run("backup", "verify", folder)


def with_more(number, key):
    frames = frames_of(pathlib.Path(full["path"]).read_bytes())
    head = json.loads(frames[0][1])
    head["cut"]["sets"][number]["content"][key] += 1
    return file_of([(b"H", json.dumps(head).encode())] + frames[1:])


def test_a_later_level_and_other_content_are_refused():
    restored = empty_hub()
    for number in (0, 1):
        run("backup", "verify", "-", input=with_more(number, "level"), code=1, says="performs levels up to")
        restore("-", restored, input=with_more(number, "level"), code=2, says="performs levels up to")
    assert not restored.data.exists()
    restore("-", restored, input=with_more(1, "devices"), code=2, says="set 1 does not hold what")


def test_a_later_program_keeps_the_level_until_the_upgrade_is_finished():
    later = empty_hub()
    later.program = PROGRAM + "_next"
    subprocess.run([later.program, "backup", "restore", chain, "--config", config_of(later)], check=True,
                   stdout=subprocess.DEVNULL)
    with later:
        assert levels_of(create(later, place())) == levels_of(full)
        run("cluster", "upgrade", "finish", "--api", later.api)
        restore(create(later, place())["path"], empty_hub(), code=2, says="performs levels up to")


def test_a_power_cut_at_each_step_of_a_restore():
    """Each restore begins on what the one before has left. The last cut comes right behind the last sync."""
    if b"CAUSEWAY_WRITE_BEHIND" not in pathlib.Path(PROGRAM).read_bytes():
        skip("the program has no fault switches")
    restored = empty_hub()
    for step in itertools.count(1):
        shutil.rmtree(restored.rules, ignore_errors=True)
        restore(chain, restored, code=-9, environment={"CAUSEWAY_POWER_CUT": str(step)})
        if (restored.data / "restored-from").exists():
            break
        does_not_start(restored)
    assert step >= 14, step
    is_whole(restored)


def test_a_backup_that_is_broken_off_is_none():
    folder = place()
    with Hub(PROGRAM) as other:
        retain(other, 20, 900_000)
        for victim in ("command", "hub"):
            before = set(folder.iterdir())
            command = subprocess.Popen([PROGRAM, "backup", "create", folder, *api_of(other), "--rate", "1",
                                        "--wait", "2"], stderr=subprocess.PIPE)
            wait_until("the backup has begun", lambda: set(folder.iterdir()) - before, 60)
            (command if victim == "command" else other).kill()
            said = command.communicate()[1]
            run("backup", "list", folder, code=1, says="holds no backup")
        assert command.returncode == 2 and b"cannot be copied" in said and not list(folder.iterdir()), said


def test_the_log_is_not_kept_beyond_its_bound():
    folder, restored = place(), empty_hub()
    with Hub(PROGRAM, config=FLUSHING) as other:
        marked = create(other, folder, "--incremental")["cut"]["sets"][1]["index"]
        retain(other, 40, 900_000)  # more than half of wal.bytes_max
        wait_until("the log makes room", lambda: compacted(other) > marked, 60)
        create(other, folder, "--incremental", says="copied whole: 1")
    assert b"40 retained" in restore(folder, restored).stdout


def test_full_disks():
    with open("/dev/full", "wb") as nowhere:
        run("backup", "create", "-", *api_of(hub), stdout=nowhere, code=2, says="No space left")
    with small_disk(128 << 20) as disk:
        first = create(hub, disk / "backups")
        filler = fill(disk, 500_000)
        run("backup", "create", disk / "backups", *api_of(hub), code=2, says="the disk is full")
        assert [str(path) for path in (disk / "backups").iterdir()] == [first["path"]]
        restored = empty_hub(disk / "hub")
        restore(chain, restored, code=2, says="the disk is full")
        does_not_start(restored)
        filler.unlink()

        # It fills up while the restore waits for the rest of its input.
        data = pathlib.Path(full["path"]).read_bytes()
        command = subprocess.Popen([PROGRAM, "backup", "restore", "-", "--config", config_of(restored)],
                                   stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        command.stdin.write(data[:-20])
        command.stdin.flush()
        wait_until("the set is written", lambda: list(restored.data.glob("store/*.sst")), 60)
        fill(disk, 0)
        said = command.communicate(data[-20:])[1]
        assert command.returncode == 2 and b"the disk is full" in said, said
        filler.unlink()
        restore(chain, restored)
        is_whole(restored)

        with restored:  # a hub that has no room for publishes can still be backed up
            fill(disk, 500_000)
            wait_until("the hub knows", lambda: restored.get("/healthz")[1]["disk_low"])
            assert rows_of(create(restored, place()), TABLES) == rows_of(full, TABLES)
            filler.unlink()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="causeway-backup-") as top, Hub(PROGRAM, RULES, FLUSHING) as hub:
        ask(hub, "PUT", "/v1/products/pump", {"auth": ["hmac"]})
        chain, made = place(), []
        for round_number in range(3):
            work(round_number)
            if made:  # the log is compacted up to the last backup and no further, also after a restart
                wait_until("a compaction", lambda: compacted(hub) >= made[-1]["cut"]["sets"][1]["index"], 60)
            made.append(create(hub, chain, "--incremental"))
            if round_number == 0:
                hub.kill()
                hub.start()
        full, queues = create(hub, place()), ask(hub, "GET", "/v1/queues")
        run_tests(chosen_tests(sys.modules[__name__]))
