"""The systemd unit against what it stands on: its user is made by the file beside it, and the exit statuses
after which it does not start the hub again are those that the manual says do not pass.

Usage: service_unit_test.py ROOT_OF_SOURCES
"""
import pathlib
import re
import sys

ROOT = pathlib.Path(sys.argv[1])
unit = (ROOT / "scripts/packaging/causeway.service").read_text()
users = (ROOT / "scripts/packaging/causeway.sysusers").read_text()
manual = (ROOT / "docs/reference/configuration.md").read_text()


def setting(name):
    found = re.findall(rf"^{name}=(.*)$", unit, re.MULTILINE)
    assert len(found) == 1, (name, found)
    return found[0]


assert re.search(rf"^u {setting('User')} ", users, re.MULTILINE), "nobody makes the unit's user"
assert "causeway.sysusers" in unit, "how its user is made"
final = re.findall(r"^\| (\d) \|.*\| no \|$", manual, re.MULTILINE)
assert final and setting("RestartPreventExitStatus").split() == final, (setting("RestartPreventExitStatus"), final)
assert setting("StartLimitIntervalSec") == "0", "what may pass may take longer than five tries"
assert setting("Type") == "notify" and setting("TimeoutStartSec") == "infinity", "a long recovery is no failed start"
# systemd does not give this folder to the unit's user, as it does the others.
mode = re.search(r"^ConfigurationDirectoryMode=(\d+)$", unit, re.MULTILINE)
assert not mode or int(mode[1], 8) & 0o5 == 0o5, "the user cannot reach its configuration"
print("ok")
