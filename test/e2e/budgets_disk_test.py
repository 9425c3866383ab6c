"""One token fills the disks of three nodes with what queues keep, and the neighbours go on. Small disks take root.

Usage: budgets_disk_test.py PROGRAM TEST
"""
import base64
import contextlib
import os
import pathlib
import shutil
import sys
import tempfile

from budgets import LIMIT_S, MIB, App, exhaust, first_node, is_used_up, neighbours_go_on, numbers, run, scene, until
from fleet import names_in_each_set, set_of
from rig.small_disk import SmallDisk
from runner import chosen_tests, skip

disks = []


def blue_queues():
    return names_in_each_set("blue-small{}", 2)


def test_queues_leave_room_on_the_disk():
    message = {"payload": base64.b64encode(os.urandom(MIB // 2)).decode(), "encoding": "base64"}
    scene.red.done("PUT", "/v1/queues/red", {"max_bytes": 50 << 30, "max_messages": 1_000_000})
    assert exhaust(lambda _: scene.red.ask("POST", "/v1/queues/red/messages", message)[0], 507, 2) >= 500
    for queue in blue_queues():
        scene.blue.done("PUT", f"/v1/queues/{queue}?allow_similar", {"max_bytes": 1 << 30})
        for _ in range(10):
            scene.blue.done("POST", f"/v1/queues/{queue}/messages", message)
    is_used_up("queue_bytes", scene.red.owner)


def test_remembered_ids_leave_room_on_the_disk():
    """A file makes each disk short. Deduplication ids then fill the budget, as they come faster than decisions.

    Node 3 is down meanwhile, and must learn whose they are from the others.
    """
    def is_refused(app):
        n = next(numbers)
        messages = [{"payload": "", "deduplication_id": f"{n}-{i}".ljust(128, "x")} for i in range(1000)]
        return app.done("POST", "/v1/topics/red/messages", {"messages": messages})["results"][-1].get("code") == "full"

    def only_red_is_refused(node):
        blue, name = App(node, scene.blue.token), f"at-{node.number}"
        assert is_refused(App(node, scene.red.token))
        for queue in blue_queues():
            blue.done("PUT", f"/v1/queues/{queue}?allow_similar")
            blue.done("PUT", f"/v1/queues/{queue}/transactions/{name}", {"messages": [{"payload": "7"}]})
            blue.done("POST", f"/v1/queues/{queue}/transactions/{name}/commit")
            blue.done("POST", f"/v1/queues/{queue}/messages", {"payload": "x", "deduplication_id": name})
        neighbours_go_on(node)

    def is_led_by_node_3():
        first_node().post("/v1/cluster/transfer", {"set": full_set, "node": "n3"})
        return cluster.leaders().get(full_set) == 3
    cluster, full_set = scene.cluster, set_of("red", 2)
    for disk in disks:
        with open(disk.folder / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(disk.folder).free - 720 * MIB)
    scene.red.done("PUT", "/v1/topics/red")
    cluster.node(3).kill()
    cluster.wait_serving([1, 2])
    assert next(n for n in range(2000) if is_refused(scene.red)) >= 256 * MIB // (320 * 1000)
    only_red_is_refused(cluster.node(2))
    cluster.heal(LIMIT_S)
    until("node 3 leads the set", is_led_by_node_3)
    cluster.wait_serving()
    only_red_is_refused(cluster.node(3))
    assert cluster.leaders()[full_set] == 3


def adjust(node, config):
    (folder := pathlib.Path(top) / f"n{node.number}").mkdir()
    disks.append(SmallDisk(folder / "disk", 1200))
    stack.callback(disks[-1].umount)
    config["node"]["data_dir"] = str(disks[-1].folder / "data")
    config["wal"] = {"segment_bytes": 8 * MIB, "bytes_max": 64 * MIB}


if __name__ == "__main__":
    if os.geteuid() != 0:
        skip("only root may mount a small disk")
    with tempfile.TemporaryDirectory() as top, contextlib.ExitStack() as stack:
        run(chosen_tests(sys.modules[__name__]), adjust=adjust)
