"""Searches and counts of devices on three nodes, in a fleet that takes several pages, also while sets split.

Usage: device_search_test.py PATH_OF_CAUSEWAY
"""
import concurrent.futures
import contextlib
import json
import subprocess
import sys

from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from released.mqtt import Connection
from released.shadows import HASH, PASSWORD
from runner import run_tests
from shadows_last_test import ask, with_logins
from splits_test import grow

PROGRAM = sys.argv[1]
PATIENCE_S = 120
FLEET = range(24_000)  # A request examines about 20,000.
REPORTING = [*range(0, len(FLEET), 200), FLEET[-1]]
FIRMWARES = ("2.0", 2.0, "2.9", "2.10")
cluster = LocalCluster.fresh(PROGRAM, 3, 2, overrides=STEADY_LEADERS)


def key(number):
    return f"thermo/d{number:05}"


def firmware(number):
    return FIRMWARES[REPORTING.index(number) % len(FIRMWARES)]


def having(*firmwares):
    return [number for number in REPORTING if firmware(number) in firmwares]


def is_north(number):
    return number % 3 == 0


def is_disabled(number):
    return number % 1000 == 7


def run(*arguments):
    return subprocess.run([PROGRAM, "device", "list", *arguments, "--api", cluster.node(2).api],
                          capture_output=True, text=True, timeout=600)


def output(*arguments):
    """Repeats the command while a set has no leader or a node is too slow to answer."""
    def attempt():
        done = run(*arguments)
        assert done.returncode == 0 or "does not answer" in done.stderr, done
        return "does not answer" not in done.stderr and [done.stdout]
    return wait_until(f"device list {arguments}", attempt, PATIENCE_S)[0]


def found(*arguments):
    return [json.loads(line)["key"] for line in output(*arguments, "--json").splitlines()]


def counted(*arguments):
    counts = json.loads(output(*arguments, "--count", "--json"))
    return counts["all"], counts["online"], counts["disabled"]


def keys(numbers):
    return [key(number) for number in numbers]


def fill():
    node = cluster.node(1)
    ask(node, "PUT", "products/thermo", {"auth": ["password"], "shadows": True})
    ask(node, "PUT", "products/valve", {"auth": ["password"]})
    ask(node, "PUT", "devices/valve/v1", {"passwords": [HASH]})
    for begin in FLEET[::2000]:
        lines = "\n".join(json.dumps({
            "product": "thermo", "name": f"d{number:05}", "enabled": not is_disabled(number), "passwords": [HASH],
            "tags": {"site": "north" if is_north(number) else "south"}}) for number in FLEET[begin:begin + 2000])
        wait_until("the import", lambda: node.post("/v1/devices/import", lines.encode())[1].get("done") == 2000,
                   PATIENCE_S)

    def report(number):
        state = {"reported": {"firmware": firmware(number), "net": {"rssi": -number}}}
        ask(node, "PATCH", f"devices/{key(number)}/shadow", {"state": state})
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(report, REPORTING))
    ask(node, "PATCH", f"devices/{key(5)}/shadow?name=motor", {"state": {"desired": {"rpm": 900}}})


def test_who_still_has_the_old_firmware():
    old = having("2.0", 2.0)
    assert found("thermo", "--reported", "firmware=2.0") == keys(old)
    assert found("--tag", "site=north", "thermo", "--reported", 'firmware="2.0"') == keys(
        filter(is_north, having("2.0")))
    assert found("--reported", "firmware<2.10", "--reported", "net.rssi<=-12000") == keys(
        number for number in having("2.0", 2.0, "2.9") if number >= 12_000)
    assert found("--product", "thermo", "--shadow", "motor", "--desired", "rpm>800") == [key(5)]
    assert counted("thermo", "--reported", "firmware!=2.0")[0] == len(FLEET) - len(old)


def test_the_command_goes_on_after_a_short_page():
    last = f"net.rssi=-{FLEET[-1]}"
    page = ask(cluster.node(3), "GET", f"devices?product=thermo&reported={last}")
    assert page["devices"] == [] and page["next"] and page["examined"] < len(FLEET), page
    assert [line.split() for line in output("thermo", "--reported", last).splitlines()] == [
        ["DEVICE", "STATE", "REPORTED.NET.RSSI", "HAS", "TAGS"],
        [key(FLEET[-1]), "enabled", f"-{FLEET[-1]}", "passwords", "site=south"]]
    assert found("--reported", "firmware") == keys(REPORTING[:100])
    assert found("--reported", "firmware", "--after", key(REPORTING[99])) == keys(REPORTING[100:])
    assert found("--reported", "firmware", "--all", "--max", "7") == keys(REPORTING)


def test_counts_of_all_online_and_disabled():
    def log_in(node, device):
        with contextlib.suppress(OSError):
            connection = stack.enter_context(Connection(node.address[1], 5, node.address[0]))
            return connection.connect(device, None, PASSWORD) == 0
        return False
    disabled = [number for number in FLEET if is_disabled(number)]
    online = [key(0), key(FLEET[-1]), "valve/v1"]
    with contextlib.ExitStack() as stack:
        for node, device in zip(cluster.nodes, online):
            wait_until(f"{device} is online", lambda: log_in(node, device), PATIENCE_S, 0.1)
        assert [line.split() for line in output("--count").splitlines()] == [
            ["PRODUCT", "DEVICES", "ONLINE", "DISABLED"], ["thermo", str(len(FLEET)), "2", str(len(disabled))],
            ["valve", "1", "1", "0"], ["(total)", str(len(FLEET) + 1), "3", str(len(disabled))]]
        assert counted("thermo", "--tag", "site=north") == (len(FLEET) // 3, 1, sum(map(is_north, disabled)))
        assert found("--online", "--reported", "firmware") == online[:2]
    assert found("--disabled") == keys(disabled)
    assert output("valve", "--tag", "site", "--count").splitlines()[1].split() == ["valve", "0", "0", "0"]


def test_refusals_say_why():
    reader = ask(cluster.node(1), "POST", "tokens", {"role": "read-only"})["token"]
    wait_until("the token is known", lambda: run("valve", "--count", "--token", reader).returncode == 0, PATIENCE_S)
    for words, *arguments in (
            ("lacks the right to read shadows", "--reported", "firmware=2.0", "--count", "--token", reader),
            ("there is no product termo", "termo", "--count"),
            ("valve has no shadows", "valve", "--reported", "firmware"),
            ("reported 'firmware=>2': the operators are", "--reported", "firmware=>2"),
            ("a name is missing", "--tag", "")):
        done = run(*arguments)
        assert (done.returncode, done.stdout) == (2, "") and words in done.stderr, done


def test_searches_are_exact_while_sets_split():
    def check():
        assert found("--reported", "firmware", "--all") == keys(REPORTING)
        assert counted("--reported", "!firmware")[0] == len(FLEET) + 1 - len(REPORTING)
    grow(cluster.node(1), 4, check)
    check()


def test_what_a_search_finds_is_changed_in_bulk():
    def change(verb, *arguments):
        return subprocess.run([PROGRAM, "device", verb, *arguments, "--api", cluster.node(2).api],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=600)
    node, north = cluster.node(1), ("--product", "thermo", "--tag", "site=north")
    of_north, disabled = len(FLEET) // 3, [number for number in FLEET if is_disabled(number)]
    already = sum(map(is_north, disabled))
    for query, words in (("", "?all=true"), ("?product=", "product is empty"), ("?tags=site", "unknown key 'tags'"),
                         ("?product=thermo&search=%20", "search is empty"), ("?all=true&count=true", "unknown key")):
        status, answer = node.post(f"/v1/devices/delete{query}", {})
        assert status == 400 and words in answer["error"], (query, answer)
    for arguments, words in ((north, f"would delete {of_north} devices"), (("--yes",), "name one device"),
                             (("--yes", key(0), *north), "name one device"), (("--yes", "--product", ""), "product")):
        done = change("delete", *arguments)
        assert done.returncode != 0 and words in done.stderr.replace(",", ""), done
    for condition, words in (("--product", "thermoz"), "there is no product thermoz"), (("--tag", ""), "tag"):
        done = change("delete", "--yes", *condition)
        assert (done.returncode, done.stdout) == (2, "") and words in done.stderr and "again" not in done.stderr, done
    assert counted()[::2] == (len(FLEET) + 1, len(disabled))

    done = change("disable", *north, "--yes", "--json")
    assert json.loads(done.stdout) == {"matched": of_north, "changed": of_north - already, "unchanged": already,
                                       "failed": 0}, done
    assert found("--disabled", "--all", "--max", "1000") == keys(n for n in FLEET if is_north(n) or is_disabled(n))
    assert change("enable", "--all", "--yes").returncode == 0 and counted()[2] == 0
    assert ask(node, "GET", f"devices/{key(0)}")["passwords"] == 1

    assert node.post("/v1/devices/tag?all=true", {"tags": {"a b": "1"}})[0] == 400
    tagged = ask(node, "POST", "devices/tag?prefix=thermo/d0000", {"tags": {"old": "1", "site": None}})
    assert (tagged["changed"], ask(node, "GET", f"devices/{key(9)}")["tags"]) == (10, {"old": "1"}), tagged

    ask(node, "PUT", f"devices/{key(12)}", {"client_id": "twelve", "tags": {"site": "north"}})
    done = change("delete", *north, "--yes")
    assert done.returncode == 0 and counted("thermo")[0] == len(FLEET) - of_north + 4, done
    ask(node, "PUT", "devices/valve/v1", {"client_id": "twelve"})


if __name__ == "__main__":
    for member in cluster.nodes:
        with_logins(member)
    with cluster:
        fill()
        run_tests([test for name, test in globals().items() if name.startswith("test_")], cluster)
