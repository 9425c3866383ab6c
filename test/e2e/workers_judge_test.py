"""The heavy nemesis finds a message that none of its workers got, and one that they got twice at QoS 2."""
import pathlib
import sys
import unittest
from types import SimpleNamespace

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
from heavy.sleepers import judge_workers  # noqa: E402


def judged(*times_by_worker):
    """Message 1 was acknowledged at QoS 1, and message 2 at QoS 2."""
    return judge_workers([SimpleNamespace(qos=qos, acked=[qos]) for qos in (1, 2)],
                         [SimpleNamespace(delivered=times) for times in times_by_worker])


class Judge(unittest.TestCase):
    def test_any_worker_may_get_a_message_and_qos_1_may_repeat(self):
        self.assertEqual(judged({1: 2}, {1: 1, 2: 1}), [])

    def test_a_missing_message_is_found(self):
        self.assertEqual(judged({2: 1}, {}), ["messages that the workers never got: 1, such as [1]"])

    def test_qos_2_must_not_reach_two_workers(self):
        self.assertEqual(judged({1: 1, 2: 1}, {2: 1}),
                         ["messages that the workers got more than once at QoS 2: 1, such as [2]"])


if __name__ == "__main__":
    unittest.main()
