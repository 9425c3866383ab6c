"""Runs the cases of a test program. scripts/checks/outcomes.py reads the lines that begin with SKIPPED."""
import json
import sys
import time
import traceback


class Skipped(SystemExit):
    """Outside of a case it ends the program, with the status that ctest counts as skipped."""

    def __init__(self):
        super().__init__(77)


def skip(reason):
    """Ends the case or the program, because this machine lacks something."""
    cases = [frame.name for frame in traceback.extract_stack() if frame.name.startswith("test_")]
    print("SKIPPED", ": ".join([*cases[:1], reason]), flush=True)
    raise Skipped()


def passes(test):
    begin = time.monotonic()
    try:
        test()
        outcome = "ok"
    except Skipped:
        return True
    except Exception:
        traceback.print_exc()
        outcome = "FAILED"
    print(f"{outcome:8}{test.__name__} ({time.monotonic() - begin:.1f} s)", flush=True)
    return outcome == "ok"


def run_tests(tests, cluster=None, chained=False):
    """Prints a line for each function, and raises if one has failed or if there is none.

    `cluster` is healed after each. Cases that are `chained` build on each other, so the first failure ends them.
    """
    tests, failed = list(tests), []
    assert tests, "no case has such a name"
    for test in tests:
        if not passes(test):
            failed.append(test.__name__)
            for node in cluster.nodes if cluster else []:
                print(f"        node {node.number}: pid {node.pid}, {json.dumps(node.health())}", flush=True)
            if chained:
                break
        if cluster:
            cluster.heal()
    assert not failed, f"these cases failed: {', '.join(failed)}"


def chosen_tests(module):
    """The test functions of a test program, or those that its command line names."""
    tests = {name: function for name, function in vars(module).items() if name.startswith("test_")}
    return [tests[name] for name in sys.argv[2:] or tests]
