"""The life of the package on a Debian with only its base packages. Each step goes on from the one before.

Usage: package_test.py PATH_OF_CAUSEWAY
"""
import functools
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

from clean_debian import SUITE, Debian, can_boot, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "test/e2e"))
from hub import wait_until  # noqa: E402
from runner import run_tests, skip  # noqa: E402

CONFIG = "/etc/causeway/causeway.json"
DROP_INS = "/etc/systemd/system/causeway.service.d"
INSTALL = "apt install ./causeway_*.deb"
UPGRADE = "dpkg --install causeway_*.deb"  # the same version goes through the same steps as a newer one


def lines_to_type(text):
    lines = re.findall(r"^    (\S.*)$", text, re.MULTILINE)
    assert lines, text
    return lines


def section(page, title):
    return (ROOT / page).read_text().split(f"\n## {title}\n")[1].split("\n## ")[0]


def type_in(debian, lines):
    """What the lines print. Those that go on in the background print into /root/background."""
    return debian.sh("\n".join(re.sub(" &$", " >>/root/background 2>&1 &", line) for line in lines))


def unit(debian, name):
    return debian.sh(f"systemctl show --value -p {name} causeway").strip()


def until(debian, line):
    wait_until(line, lambda: debian.sh(f"{line} && echo true || sleep 0.2").endswith("true\n"), 120)


def has_its_data(debian):
    until(debian, "causeway cluster status")
    assert 'causeway_queue_messages{queue="readings"} 1\n' in debian.sh(
        'curl -s -H "Authorization: Bearer $(cat /var/lib/causeway/api-token)" http://127.0.0.1:8080/metrics')
    debian.sh("cmp first-ca.crt /etc/causeway/certs/ca.crt")


def the_first_installation_starts_and_says_what_to_type(debian):
    assert INSTALL in lines_to_type(section("docs/start/install.md", "Install the package"))
    said = type_in(debian, [INSTALL])
    assert "Causeway is running" in said and unit(debian, "UnitFileState") == "enabled", said
    assert "received PUBACK" in type_in(debian, lines_to_type(said.split("Causeway is running")[1]))
    listening = re.findall(r": (\w+):\w+ \S+ 0A ", debian.sh("cat /proc/net/tcp*"))
    assert set(listening) == {"0100007F"}, listening
    process = debian.sh(f"cat /proc/{unit(debian, 'MainPID')}/status")
    assert f"Uid:\t{debian.sh('id -u causeway').strip()}\t" in process and "NoNewPrivs:\t1" in process, process
    debian.sh("runuser -u causeway -- test -r /etc/causeway/certs/ca.key", 1)
    debian.sh("! mosquitto_pub -h localhost -p 8883 --cafile /etc/causeway/certs/ca.crt -t a -m b -q 1")
    debian.sh("systemd-analyze security --offline=true --threshold=15 /lib/systemd/system/causeway.service")
    debian.sh("cp /etc/causeway/certs/ca.crt first-ca.crt")


def publish_as(debian, name, topic):
    """Whether the hub accepts it from the certificate of that name."""
    return "received PUBACK (Mid: 1, RC:0)" in debian.sh(
        f"cd /etc/causeway/certs; mosquitto_pub -V 5 -h localhost -p 8883 --cafile ca.crt --cert devices/{name}.crt "
        f"--key devices/{name}.key -q 1 -t {topic} -n -d", None).replace("RC:16", "RC:0")


def status_for(debian, user, path):
    return debian.sh(f"runuser -u {user} -- curl -so /dev/null -w %{{http_code}} http://127.0.0.1:8080{path}")


def a_new_installation_is_closed(debian):
    debian.sh("apt install curl")
    assert [status_for(debian, user, "/v1/tokens") for user in ("nobody", "root")] == ["401", "401"]
    assert "Permission denied" in debian.sh("runuser -u nobody -- causeway token create admin", 2)
    debian.sh("runuser -u causeway -- causeway token list")
    debian.sh("causeway cert issue-device --dir /etc/causeway/certs --id unknown")
    assert not publish_as(debian, "unknown", "devices/unknown/up")
    assert publish_as(debian, "first", "devices/first/up") and not publish_as(debian, "first", "devices/other/up")
    debian.sh("causeway device disable devices/first")
    wait_until("it is shut out", lambda: not publish_as(debian, "first", "devices/first/up"), 60, 0.5)


def the_lines_of_the_first_message_work(debian):
    copy_rules, *rest = lines_to_type(section("docs/start/first-message.md", "Publish and subscribe"))
    debian.sh(copy_rules)
    until(debian, "causeway queue list | grep alarms")
    said = type_in(debian, rest)
    assert 'alarm/7 {"device":"7","t":31,' in said and '"status":"ok"' in said, said
    until(debian, "grep 'POST /hook/hot/7 .*7 is at 31 degrees' background")


def the_lines_of_the_manual_work(debian):
    for page, title in (("operating", "Configure"), ("monitoring", "Check one node")):
        type_in(debian, lines_to_type(section(f"docs/operate/{page}.md", title)))
    debian.sh("systemctl reload causeway")
    assert json.loads(debian.sh("curl -s http://127.0.0.1:8080/healthz"))["problems"] == []
    assert "<title>" in debian.sh("curl -sf http://127.0.0.1:8080/"), "the package has the console"


def the_watchdog_restarts_a_hub_that_hangs(debian):
    assert unit(debian, "WatchdogUSec") == "30s"
    debian.write(f"{DROP_INS}/quick.conf", "[Service]\nWatchdogSec=4\n")
    debian.sh("systemctl daemon-reload; systemctl restart causeway")
    fed = set()
    wait_until("it is fed", lambda: fed.add(unit(debian, "WatchdogTimestampMonotonic")) or len(fed) > 2, 120)
    debian.sh("systemctl kill --signal=STOP causeway")
    until(debian, "journalctl -u causeway | grep 'Watchdog timeout'")
    debian.sh(f"rm {DROP_INS}/quick.conf; systemctl daemon-reload")
    has_its_data(debian)


def an_upgrade_does_not_stop_a_hub_that_could_not_start_again(debian):
    before, config = unit(debian, "MainPID"), debian.path(CONFIG).read_text()
    debian.write(CONFIG, config.replace("rules_dir", "rules_folder"))
    said = debian.sh(UPGRADE)
    assert "NOT restarted" in said and "rules_folder" in said and unit(debian, "MainPID") == before, said
    debian.write(CONFIG, config)
    said = debian.sh(f"chmod 600 {CONFIG}; {UPGRADE}; chmod 644 {CONFIG}")  # only root can read it
    assert "NOT restarted" in said and unit(debian, "MainPID") == before, said


def an_upgrade_does_not_start_a_hub_that_was_stopped(debian):
    debian.sh(f"systemctl stop causeway; {UPGRADE}")
    assert unit(debian, "ActiveState") == "inactive"
    config = debian.path(CONFIG).read_text()
    debian.write(CONFIG, "{")
    until(debian, "systemctl start causeway || systemctl is-failed causeway")
    debian.write(CONFIG, config)
    assert "stays so" in debian.sh(UPGRADE) and unit(debian, "MainPID") == "0"
    debian.sh("systemctl start causeway")


def removal_keeps_data_and_configuration(debian):
    debian.sh("apt remove causeway")
    assert unit(debian, "MainPID") == "0" and not debian.path("/usr/bin/causeway").exists()
    debian.sh(INSTALL)
    has_its_data(debian)
    assert "0.0.0.0:8883" in debian.path(CONFIG).read_text()


def data_that_a_purge_kept_waits_for_its_configuration(debian):
    assert "are kept" in debian.sh("apt purge causeway") and not debian.path(CONFIG).exists()
    said = debian.sh(INSTALL)
    debian.sh(UPGRADE)
    assert (unit(debian, "ActiveState"), unit(debian, "UnitFileState")) == ("inactive", "disabled"), said
    type_in(debian, lines_to_type(said.split("NOT started or enabled")[1]))
    has_its_data(debian)


def a_taken_port_is_named(debian):
    debian.sh("apt remove causeway")
    type_in(debian, ["python3 -m http.server --bind 127.0.0.1 8883 &", "echo $! >other.pid"])
    until(debian, "curl -s http://127.0.0.1:8883/")
    said = debian.sh(INSTALL)
    assert "NOT running" in said and "0.0.0.0:8883: address already in use; stop the program" in said, said
    debian.sh("kill $(cat other.pid)")
    has_its_data(debian)


def join_two_more_nodes(debian):
    debian.sh("systemctl stop causeway; mv /var/lib/causeway /var/lib/causeway-alone")
    nodes = [{"id": n, "name": f"n{n}", "address": f"127.0.0.1:700{n}"} for n in (1, 2, 3)]
    config = json.loads(debian.path(CONFIG).read_text())
    for n in (1, 2, 3):
        own = f"/etc/causeway/certs/nodes/n{n}"
        debian.sh(f"causeway cert issue-node --dir /etc/causeway/certs --name n{n};"
                  f"chown root:causeway {own}.key; chmod 640 {own}.key")
        config["node"]["id"] = f"n{n}"
        config["cluster"] = {"name": "test", "nodes": nodes, "balance_leaders_after_s": 0, "certificate": f"{own}.crt",
                             "private_key": f"{own}.key", "ca": "/etc/causeway/certs/ca.crt"}
        if n > 1:
            config["node"]["data_dir"] = f"/root/n{n}"
            config["listeners"][0]["bind"], config["api"]["bind"] = "127.0.0.1:0", f"127.0.0.1:808{n}"
        debian.write(CONFIG if n == 1 else f"/root/n{n}.json", json.dumps(config))
    type_in(debian, ["causeway serve --config n2.json &", "causeway serve --config n3.json &", "echo $! >n3.pid",
                     "systemctl daemon-reload", "systemctl start causeway"])


def an_upgrade_hands_the_leadership_over_first(debian):
    seen = "/var/lib/causeway-output/at-the-end"
    debian.write(f"{DROP_INS}/look.conf", f"[Service]\nExecStopPost=-curl -s -o {seen} http://127.0.0.1:8082/healthz\n")
    join_two_more_nodes(debian)
    until(debian, "causeway cluster status")
    # Without n3, n2 cannot begin a term once n1 has ended: an election afterwards is not taken for a handover.
    debian.sh("kill -KILL $(cat n3.pid)")

    def a_term_began_before_the_old_program_ended():
        until(debian, "causeway cluster transfer 1 n1 && causeway queue send jobs x &&"
                      """curl -s http://127.0.0.1:8082/healthz | tee before | grep '"leader":1'""")
        process = unit(debian, "MainPID")
        assert "Causeway is running" in debian.sh(UPGRADE) and unit(debian, "MainPID") != process
        before, after = (json.loads(debian.path(name).read_text())["sets"][0] for name in ("/root/before", seen))
        return after["term"] > before["term"]
    # A stop waits for the handover only so long, which a loaded machine can exceed.
    assert any(a_term_began_before_the_old_program_ended() for _ in range(3))


def a_purge_deletes_the_data_when_asked(debian):
    debian.sh("CAUSEWAY_PURGE_DATA=yes apt purge causeway")
    for name in ("/var/lib/causeway", "/etc/causeway", "/etc/systemd/system/multi-user.target.wants/causeway.service"):
        assert not os.path.lexists(debian.path(name)), name


def an_upgrade_keeps_a_conffile_that_nobody_has_edited(debian):
    """Up to 1.22, the configuration was a conffile. The older package here has that file, and today's program."""
    old = (ROOT / "test/package/conffile_of_1.22.json").read_text()
    debian.sh("dpkg-deb --raw-extract causeway_*.deb old; sed -i 's/^Version: .*/Version: 1.22.2/' old/DEBIAN/control")
    debian.write(f"/root/old{CONFIG}", old)
    debian.write("/root/old/DEBIAN/conffiles", f"{CONFIG}\n")
    debian.sh("dpkg-deb -Znone --build old old.deb; dpkg --install old.deb; rm -r old old.deb")
    debian.sh("causeway cert issue-device --dir /etc/causeway/certs --id pump")
    for _ in range(2):
        assert "Causeway is running" in debian.sh(UPGRADE)
        assert debian.path(CONFIG).read_text() == old and publish_as(debian, "pump", "any/topic")
    assert not debian.path("/etc/causeway/bootstrap.json").exists()
    # That file leaves api.auth at loopback, and the hub must tell users apart from within its sandbox.
    assert [status_for(debian, user, "/v1/tokens") for user in ("nobody", "causeway", "root")] == ["401", "200", "200"]
    assert status_for(debian, "nobody", "/metrics") == "200"
    debian.write(f"{DROP_INS}/older.conf", "[Service]\nRestrictAddressFamilies=~AF_NETLINK\n")  # as in a copied unit
    debian.sh("systemctl daemon-reload; systemctl restart causeway; test -s /var/lib/causeway/api-socket")
    assert [status_for(debian, user, "/v1/tokens") for user in ("nobody", "causeway", "root")] == ["401", "200", "200"]
    a_purge_deletes_the_data_when_asked(debian)


def without_systemd_it_says_how_to_start(debian):
    start, *rest = lines_to_type(debian.sh(INSTALL).split("systemd does not run here")[1])
    type_in(debian, [start])
    until(debian, "causeway cluster status")
    assert "received PUBACK" in type_in(debian, rest)


def make_package(folder):
    run(ROOT / "scripts/package", "--from", sys.argv[1], "--output", folder, "--no-compression")
    (package,), (symbols,) = folder.glob("causeway_*.deb"), folder.glob("causeway-dbgsym_*.deb")
    assert "/usr/lib/debug/.build-id/" in run("dpkg-deb", "--contents", symbols)
    assert not re.search(r"\.(key|crt|pem)$", run("dpkg-deb", "--contents", package), re.MULTILINE)
    run("lintian", "--fail-on", "error", "--suppress-tags",
        "uses-no-compression-for-data-tarball,uses-no-compression-for-control-tarball", package, symbols)
    return package


def take_steps(debian, *steps):
    try:
        run_tests([functools.wraps(step)(functools.partial(step, debian)) for step in steps], chained=True)
    except AssertionError:
        print(debian.sh("journalctl -u causeway -n 40 || true; tail background", None))
        raise


def live_through(package, folder, suite=SUITE):
    needs = [run("dpkg-deb", "--field", package, field).strip() for field in ("Depends", "Recommends", "Suggests")]
    assert "libcurl4 (>= 7.87)" in needs[0], needs[0]
    debian = Debian(folder / "root", ", ".join(needs), suite)
    shutil.move(package, debian.path("/root"))
    # The leak check of a test build needs ptrace, which the unit forbids.
    debian.write(f"{DROP_INS}/sanitizer.conf", "[Service]\nEnvironment=ASAN_OPTIONS=detect_leaks=0\n")
    with debian.booted():
        take_steps(debian, the_first_installation_starts_and_says_what_to_type, a_new_installation_is_closed,
                   the_lines_of_the_first_message_work, the_lines_of_the_manual_work,
                   the_watchdog_restarts_a_hub_that_hangs,
                   an_upgrade_does_not_stop_a_hub_that_could_not_start_again,
                   an_upgrade_does_not_start_a_hub_that_was_stopped, removal_keeps_data_and_configuration,
                   a_taken_port_is_named, data_that_a_purge_kept_waits_for_its_configuration)
    with debian.booted():  # every process was killed
        take_steps(debian, has_its_data, an_upgrade_hands_the_leadership_over_first,
                   a_purge_deletes_the_data_when_asked, an_upgrade_keeps_a_conffile_that_nobody_has_edited)
    with debian.booted(systemd=False):
        take_steps(debian, without_systemd_it_says_how_to_start)


def main():
    if not can_boot():
        assert os.environ.get("CI") != "true", "this test needs root and namespaces"
        skip("it needs root and namespaces")
    with tempfile.TemporaryDirectory(prefix="causeway-package-") as folder:
        live_through(make_package(pathlib.Path(folder)), pathlib.Path(folder))


if __name__ == "__main__":
    main()
