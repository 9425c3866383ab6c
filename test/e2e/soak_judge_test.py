"""The judges of the soak find a leak, a loss and a workload that did nothing, and they pass what is healthy."""
import pathlib
import random
import sys
import types
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
from rig.process import Failed  # noqa: E402
from soak import plateau, usage, worker  # noqa: E402

HOUR_S = 3600
MIB = 1 << 20


def series(mib_at):
    return [(at, int(mib_at(at) * MIB)) for at in range(0, HOUR_S, usage.EVERY_S)]


def is_plateau(mib_at, what="memory_bytes"):
    return plateau.judge(series(mib_at), HOUR_S, usage.ALLOWANCES[what]).is_plateau


def sawtooth(period_s, phase=0.0):
    return lambda at: 150 + 100 * ((at / period_s + phase) % 1)


class Plateau(unittest.TestCase):
    def test_a_sawtooth_passes_in_any_phase(self):
        for period_s in (20, 170, 500, 800, 1200):
            for tenths in range(10):
                self.assertTrue(is_plateau(sawtooth(period_s, tenths / 10)), (period_s, tenths))

    def test_a_leak_fails(self):
        self.assertFalse(is_plateau(lambda at: 100 + at / 60))

    def test_a_leak_fails_below_a_sawtooth_and_noise(self):
        chance = random.Random(1)
        for period_s in (20, 170, 500):
            self.assertFalse(is_plateau(lambda at: sawtooth(period_s)(at) + chance.gauss(0, 10) + at / 30), period_s)

    def test_a_leak_at_each_fault_fails(self):
        self.assertFalse(is_plateau(lambda at: 100 + 8 * (at // 300)))

    def test_a_warm_up_passes(self):
        self.assertTrue(is_plateau(lambda at: min(at / 4, 300)))

    def test_a_late_burst_and_an_early_dip_pass(self):
        self.assertTrue(is_plateau(lambda at: 900 if at > 3300 else 0 if 1500 < at < 1560 else 200))

    def test_the_log_may_grow_only_up_to_its_limit(self):
        self.assertTrue(is_plateau(lambda at: min(at / 3, 1024), "log_bytes"))
        self.assertFalse(is_plateau(lambda at: at / 2, "log_bytes"))

    def test_without_samples_at_the_end_there_is_no_verdict(self):
        self.assertIsNone(plateau.judge(series(lambda at: 100)[:1210], HOUR_S, usage.ALLOWANCES["memory_bytes"]))


class Nodes(unittest.TestCase):
    def setUp(self):
        self.nodes = {name: types.SimpleNamespace(name=name) for name in ("spared", "killed")}
        self.usage, self.said = usage.Usage(pathlib.Path("usage.csv"), self.nodes), []
        self.usage.pids.update(spared={1}, killed={2, 3})
        self.usage.samples.update({(name, what): series(lambda at: 100)
                                   for name in self.nodes for what in usage.ALLOWANCES})

    def verdict(self, seconds=HOUR_S):
        return " ".join(self.usage.judge(seconds, [self.nodes["spared"]], self.said.append))

    def test_growth_is_named(self):
        self.assertEqual(self.verdict(), "")
        for name, what in ("spared", "memory_bytes"), ("spared", "descriptors"), ("killed", "other_disk_bytes"):
            self.usage.samples[name, what] = series(lambda at: at)
            self.assertIn(f"no plateau in {what} of {name}", self.verdict())

    def test_a_spared_node_must_not_have_restarted(self):
        self.usage.pids["spared"].add(4)
        self.assertIn("has had 2", self.verdict())

    def test_a_short_run_says_that_it_is_not_judged(self):
        self.usage.samples["spared", "memory_bytes"] = series(lambda at: at)
        self.assertEqual(self.verdict(600), "")
        self.assertIn("not judged", self.said[0])


class Arrivals(unittest.TestCase):
    def test_repeats_and_unacknowledged_messages_may_arrive(self):
        self.assertEqual(worker.judge({"a": [1, 2], "b": [5]}, {1: 2, 2: 1, 3: 1, 5: 1}, once=["b"]), [])

    def test_each_breach_is_found(self):
        self.assertIn("1 of 2 messages of a are missing", *worker.judge({"a": [1, 2]}, {1: 1}))
        self.assertIn("came twice", *worker.judge({"a": [1]}, {1: 2}, once=["a"]))
        self.assertIn("nothing of a", *worker.judge({"a": []}, {}))

    def test_a_sender_goes_on_after_errors_and_counts_each_kind_of_wrong_answer(self):
        answers = [None, worker.Unavailable("503"), Failed("403 at 10.0.0.1"), Failed("403 at 10.0.0.2"), Failed("404")]

        class Scripted(worker.Sender):
            pause_s = 0

            def send(self, number):
                if not answers:
                    self.over.set()
                elif answer := answers.pop(0):
                    raise answer
        sender = Scripted("scripted")
        sender.start()
        sender.over.wait()
        sender.stop()
        self.assertEqual([number % worker.PER_SENDER for number in sender.acked], [0, 5])
        self.assertRegex(" | ".join(sender.wrong()), r"^scripted, 2 times, .*403 at 10.0.0.1 \| .* 1 times, .*404$")


if __name__ == "__main__":
    unittest.main()
