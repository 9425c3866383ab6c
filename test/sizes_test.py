"""scripts/checks/sizes refuses what is too large, and nothing else."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parent.parent / "scripts/checks/sizes"
RECORD = "scripts/checks/large_classes.txt"

TRICKY = r"""
template <class T>
class [[nodiscard]] Outer::Tricky final : public Base<T>, private Other {
public:
    using Call = std::function<void(int)>;
    enum class Kind : char { kOpen = '{', kOther };
    struct Later;
    struct Nested { int a; void f(); };
    static constexpr int kMax = limit(1'000);
    friend bool operator==(const Tricky&, const Tricky&) { return true; }
    Tricky(const Tricky&) = delete;

    explicit Tricky(int a) : a_{a}, b_(a), c_{a} { if (a < 1) { run(); } }
    bool operator<(const Tricky&) const { return false; }
    auto operator()(int a = 0) -> int;
    template <typename U = int>
    static std::pair<U, U> make() { return {}; }
    virtual void run() = 0;  // void not_one();

private:
    int a_ = first(), b_{2};
    int c_ = 1 << 4;
    std::map<int, std::function<void(int, int)>> calls_;
    void (*plain_)(int);
    const char* text_ = "}; //";
    struct { int a; int b; } unnamed_;
};
"""


def check(files, *options):
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = pathlib.Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        done = subprocess.run([sys.executable, SCRIPT, root, *options], capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


def class_of(methods, members):
    return "class Big {\n" + "void f();\n" * methods + "int a_ = 0;\n" * members + "};\n"


class Sizes(unittest.TestCase):
    def test_what_is_at_a_limit_or_has_a_reason_or_is_elsewhere_passes(self):
        self.assertEqual((0, "sizes: ok\n"), check({
            "core/state/limit.h": class_of(30, 20),
            "core/state/reason.h": "// Large because it is\n// a record.\ntemplate <class T>\n" + class_of(31, 21),
            RECORD: "31 methods of Big in core/state/reason.h\n21 data members of Big in core/state/reason.h\n",
            "test/elsewhere.h": class_of(31, 21),
            "rules/sql/limit.cc": "\n" * 600,
            "test/long.cc": "\n" * 601}))

    def test_what_is_over_a_limit_is_named(self):
        status, text = check({
            "rules/sql/long.cc": "// Large because files have no excuse.\n" + "\n" * 600,
            RECORD: "21 data members of Big in gateway/devices/server/empty_reason.cc\n"
                    "21 data members of Big in gateway/access/transport/other.h\n",
            "rules/sql/methods.h": class_of(31, 0),
            "gateway/devices/server/empty_reason.cc": "// Large because\n" + class_of(0, 21),
            "gateway/access/transport/other.h": "// Large because it is.\nstruct A {};\n" + class_of(0, 21)})
        self.assertEqual(1, status)
        self.assertIn("long.cc: has 601 lines", text)
        self.assertIn("methods.h:1: Big has 31 methods", text)
        self.assertIn("empty_reason.cc:2: Big has 21 data members", text)
        self.assertIn("other.h:3: Big has 21 data members", text)

    def test_a_large_class_keeps_to_its_record(self):
        for methods, members, words in ((41, 0, "more than 40"), (39, 0, "Lower its 40"), (30, 0, "Remove their line"),
                                        (40, 21, "21 data members, more than 20")):
            status, text = check({"core/a.h": "// Large because it is.\n" + class_of(methods, members),
                                  RECORD: "40 methods of Big in core/a.h\n"})
            self.assertEqual(1, status)
            self.assertIn(words, text)

    def test_methods_and_members_are_told_apart(self):
        _, text = check({"core/state/a.h": TRICKY}, "--list")
        self.assertIn("  5 methods   7 members  Outer::Tricky", text)
        self.assertIn("  1 methods   1 members  Nested", text)

    def test_a_wrong_root_does_not_pass(self):
        self.assertEqual(2, check({})[0])


if __name__ == "__main__":
    unittest.main()
