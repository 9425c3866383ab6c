"""For tests that type a page of the manual with its fixed ports: a network of their own, which has only loopback."""
import os
import subprocess
import sys

from runner import skip


def enter_own_network(*more):
    """Runs this program again in a new network namespace, and in those that unshare's options `more` name."""
    if os.environ.pop("CAUSEWAY_TEST_UNSHARED", None):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return
    unshare = ["unshare", "--net", *more, *([] if os.geteuid() == 0 else ["--map-root-user"])]
    if subprocess.run([*unshare, "true"], capture_output=True).returncode != 0:
        skip("this user may not make namespaces")
    os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv], {**os.environ, "CAUSEWAY_TEST_UNSHARED": "yes"})
