"""What holds between this machine's program and one that was built for another platform."""
import json
import random

from clean_debian import run
from released import contents, rule_state
from released.data_files import tables_of
from released.deployment import deployment


def unpacked(archive, folder):
    """The folder that an archive of `scripts/package --tarball` holds."""
    folder.mkdir()
    run("tar", "-xf", archive, "-C", folder)
    (top,) = folder.iterdir()
    return top


def publish_decimals(hub):
    """Each replica adds them up by itself."""
    chance = random.Random(1)
    for _ in hub.nodes:
        with hub.connect() as device:
            for _ in range(100):
                value = chance.uniform(-1, 1) * chance.choice((0.0, 1e-310, 1e-3, 1, 1, 1e6))
                device.publish(chance.choice(rule_state.TOPICS),
                               json.dumps({"t": value, "on": value > 0, "ms": hub.now_s() * 1000}).encode())


def end_with_the_same_rows(program, other):
    """The other program is the second of three nodes, which are given one of everything."""
    with deployment(program, 3) as hub:
        def spawn():
            for node, its_program in zip(hub.nodes, (program, other, program)):
                node.program, node.environment = str(its_program), hub.environment
                node.spawn()

        hub.spawn = spawn
        hub.configure()
        hub.start()
        contents.fill(hub)
        publish_decimals(hub)
        compared = {}
        # A node that stops may miss the last entries of a set. That set is compared after the next stop.
        for _ in range(10):
            hub.stop()
            ours, theirs, third = (tables_of(node.data) for node in hub.nodes)
            for number, (index, rows) in theirs.items():
                for same_index, same_rows in (ours[number], third[number]):
                    if same_index == index:
                        differing = sorted(rows.items() ^ same_rows.items())
                        assert not differing, f"set {number} differs: {str(differing)[:3000]}"
                        compared[number] = len(rows)
            if compared.keys() == ours.keys():
                break
            hub.start()
        print(f"the same rows, by set: {compared}")
        assert compared.keys() == ours.keys() and sum(compared.values()) > 2000
