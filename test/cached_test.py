"""scripts/cmake/cached on a small project with a unity build and a precompiled header, in several checkouts."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
PROJECT = {
    "CMakeLists.txt": """
        cmake_minimum_required(VERSION 4.4)
        project(small CXX)
        set(CMAKE_CXX_COMPILER_LAUNCHER bash ${PROJECT_SOURCE_DIR}/scripts/cmake/cached)
        add_compile_options(-g1 "SHELL:-Xclang -fno-pch-timestamp")
        add_executable(small main.cc part/part.cc)
        target_include_directories(small PRIVATE library)
        target_precompile_headers(small PRIVATE <library.h>)
        set_target_properties(small PROPERTIES UNITY_BUILD ON)
        """,
    "library/library.h": "#pragma once\nconstexpr int of_library = 1;\n",
    "part/part.h": "constexpr int of_header = 2;\n",
    "part/part.cc": '#include "part.h"\nint part() { return of_library + of_header + 4; }\n',
    "main.cc": "int part();\nint main() { return part(); }\n",
}


class Cached(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = os.environ | {"CCACHE_DIR": str(self.folder / "cache")}

    def output(self, *command):
        done = subprocess.run(command, env=self.environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def checkout(self, name):
        root = self.folder / name
        for path, text in (PROJECT | {"scripts/cmake/cached": (ROOT / "scripts/cmake/cached").read_text()}).items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        self.output("cmake", "-G", "Ninja", "-S", root, "-B", root / "build", "-DCMAKE_CXX_COMPILER=clang++-22")
        return root

    def build(self, root):
        """The exit status of the program, and how many objects came from the cache."""
        self.output("ccache", "--zero-stats")
        self.output("ninja", "-C", root / "build")
        counts = dict(line.split() for line in self.output("ccache", "--print-stats").splitlines())
        return subprocess.call(root / "build/small"), int(counts["direct_cache_hit"])

    def test_a_second_checkout_takes_the_objects_of_one_that_is_gone(self):
        first = self.checkout("first")
        self.assertEqual(self.build(first), (7, 0))
        shutil.rmtree(first)
        second = self.checkout("the second")
        self.assertEqual(self.build(second), (7, 1))
        self.assertIn("no work to do", self.output("ninja", "-C", second / "build"))

    def test_a_change_is_compiled_also_after_an_object_came_from_the_cache(self):
        self.assertEqual(self.build(self.checkout("first")), (7, 0))
        second = self.checkout("second")
        self.assertEqual(self.build(second), (7, 1))
        for path, old, new, status in (("part/part.cc", "4", "5", 8), ("part/part.h", "2", "3", 9),
                                       ("library/library.h", "1", "2", 10)):
            (second / path).write_text(PROJECT[path].replace(old, new))
            self.assertEqual(self.build(second), (status, 0), path)


if __name__ == "__main__":
    unittest.main()
