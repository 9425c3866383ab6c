#!/usr/bin/env python3
"""The offline tools as an operator runs them: rules_cli_test.py PROGRAM SOURCE_DIR."""
import base64
import contextlib
import json
import os
import pathlib
import pty
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

PROGRAM = sys.argv[1]
SOURCE = pathlib.Path(sys.argv[2])

HOT = {"id": "hot", "sql": "SELECT topic(2) AS device, payload.t AS t FROM 'plant/+/up' WHERE payload.t > 30",
       "actions": [{"queue": {"name": "alarms", "key": "${device}"}}],
       "tests": [{"topic": "plant/7/up", "payload": {"t": 31},
                  "expect": [{"action": "queue", "name": "alarms", "body": {"device": "7", "t": 31}}]}]}
CAPTURE = [{"topic": "plant/7/up", "payload": {"t": 31}}, {"topic": "plant/7/up", "payload": {"t": 29}},
           {"topic": "other", "payload": {"text": "x"}}]


class Tools(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.dir = pathlib.Path(folder.name)

    def rules(self, name, *objects):
        folder = self.dir / name
        folder.mkdir(exist_ok=True)
        (folder / "rules.json").write_text(json.dumps(list(objects)))
        return str(folder)

    def capture(self):
        path = self.dir / "capture.jsonl"
        path.write_text("".join(json.dumps(message) + "\n" for message in CAPTURE))
        return str(path)

    def run_tool(self, *args, code=0, stdin=None):
        done = subprocess.run([PROGRAM, *args], capture_output=True, text=True, input=stdin,
                              env={**os.environ, "TERM": "xterm"}, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertNotIn("\x1b", done.stdout + done.stderr, "colours are for terminals")
        return done

    def test_check(self):
        self.assertIn("hot", self.run_tool("rules", "check", self.rules("good", HOT)).stdout)
        self.assertIn("hot", self.run_tool("rules", "check", self.rules("good", HOT) + "/rules.json").stdout)
        self.run_tool("rules", "check", str(self.dir / "none"), code=2)

    def test_files_as_other_systems_save_them(self):
        folder = pathlib.Path(self.rules("good", HOT))
        text = json.dumps([HOT], separators=(",\r\n", ": "))
        for encoding in ("utf-8-sig", "utf-16"):
            (folder / "rules.json").write_text(text, encoding=encoding, newline="")
            self.assertIn("1 passed", self.run_tool("rules", "test", str(folder)).stdout)
        (folder / "rules.json").write_text(text, encoding="utf-16-le")
        self.assertIn("save it as UTF-8", self.run_tool("rules", "check", str(folder), code=2).stderr)
        capture = pathlib.Path(self.capture())
        lines = capture.read_text()
        (folder / "rules.json").write_text(json.dumps(HOT))
        capture.write_text(lines, encoding="utf-8-sig")
        self.assertEqual(self.run_tool("rules", "run", str(folder), "--input", str(capture)).stdout.count("\n"), 1)
        capture.write_text(lines, encoding="utf-16")
        self.assertEqual(self.run_tool("rules", "run", str(folder), "--input", str(capture)).stdout.count("\n"), 1)
        capture.write_text(lines, encoding="utf-16-le")
        self.assertIn("save it as UTF-8",
                      self.run_tool("rules", "run", str(folder), "--input", str(capture), code=2).stderr)
        capture.write_text(json.dumps(CAPTURE[0]), encoding="utf-16")
        self.run_tool("rules", "explain", str(folder), "--message", str(capture))

    def test_captures_in_other_shapes(self):
        folder = self.rules("good", HOT)
        lines = [json.dumps(message) for message in CAPTURE]
        for text, line in ((json.dumps(CAPTURE, indent=2), 2), ("// today\n\n" + ",\r\n".join(lines) + ",", 3),
                           (lines[0][:-1] + ",}\n// the end\n", 1)):
            output, = self.run_tool("rules", "run", folder, "--input", "-", stdin=text).stdout.splitlines()
            self.assertEqual(json.loads(output)["message"], line)

    def test_files_that_only_look_like_rules_are_named(self):
        self.assertIn("nothing was tested", self.run_tool("rules", "test", str(self.dir)).stdout)
        for name in ("RULES.JSON", "rules.json.txt"):
            (self.dir / name).write_text(json.dumps(HOT))
            self.assertIn(name + " is not read", self.run_tool("rules", "test", str(self.dir), code=1).stderr)
        (self.dir / "hot.json").write_text(json.dumps(HOT))
        self.assertIn("RULES.JSON is not read", self.run_tool("rules", "check", str(self.dir)).stderr)

    def test_lists_of_devices_stand_in_for_the_registry(self):
        folder = self.rules("site", HOT | {"sql": "SELECT device, device.tags.site FROM '#'", "tests": []})
        path = self.dir / "devices"
        message = json.dumps({"topic": "t", "clientid": "pump/p1"})
        device = {"product": "pump", "name": "p1", "tags": {"site": "Süd"}}
        for text, encoding in ((json.dumps(device), "utf-8"), (json.dumps([device], indent=1), "utf-16"),
                               (json.dumps(device | {"tags": "line=2, site=Süd"}), "utf-8-sig"),
                               ("Our pumps\r\n\r\nPRODUCT;Device Name;Tags.site\r\n;;\r\npump; p1 ;Süd\r\n", "utf-8-sig"),
                               ("Product,Name,Notes,Tags.Site,\npump,p1,new,Süd,x\n,,a remark\n", "utf-8"),
                               ("PRODUCT|NAME|TAG: SITE\rpump|p1|Süd\r", "utf-8"),
                               ('name,product,tags\np1,pump,"{""site"": ""Süd""}"', "utf-8"),
                               ("product\tname\ttags\npump\tp1\tsite:Süd;line:2\n", "utf-16")):
            path.write_text(text, encoding=encoding, newline="")
            said = self.run_tool("rules", "run", folder, "--input", "-", "--devices", str(path), stdin=message).stdout
            self.assertEqual(json.loads(said)["output"]["body"], {"device": "p1", "site": "Süd"}, text)
        for text, told in (("product,name,Disabled\npump,p1,yes", "line 2: the column 'Disabled'"),
                           ("product,name,Revoked\npump,p1,yes", "line 2: the column 'Revoked'"),
                           ("product,name,Status\npump,p1,online\npump,p2,Blocked", "line 3: the column 'Status'"),
                           ("product,name,Active\npump,p1,perhaps", "enabled must be true or false"),
                           ("product,name,Tags.Site,tags.site\npump,p1,n,s", "two columns give its tags.site"),
                           ("product,name,device\npump,p1,p2", "line 2: two columns give its name"),
                           ("product,name\npump,p1\npump,p2,x", "line 3: it has more cells"),
                           ("product,name,tags\npump,p1,north", "write tags as"), ("pump,p1", "line 1")):
            path.write_text(text)
            self.assertIn(told, self.run_tool("rules", "test", folder, "--devices", str(path), code=2).stderr)

    def test_a_table_says_what_became_of_its_columns(self):
        folder = self.rules("tags", HOT | {"sql": "SELECT VALUE device.tags FROM '#'", "tests": [],
                                           "actions": [{"queue": {"name": "q"}}]})
        path = self.dir / "devices.csv"
        path.write_text("Product,Name,Colour,Tags.Line No,Tags.serialNo,tags.IMEI\npump,p1,red,a,b,c\n")
        done = self.run_tool("rules", "run", folder, "--input", "-", "--devices", str(path),
                             stdin=json.dumps({"topic": "t", "clientid": "pump/p1"}))
        self.assertEqual(json.loads(done.stdout)["output"]["body"], {"line_no": "a", "serialNo": "b", "IMEI": "c"})
        self.assertIn("passed over: 'Colour';", done.stderr)
        self.assertIn("'Tags.Line No' is device.tags.line_no", done.stderr)

    def test_protobuf_agrees_with_protoc(self):
        (self.dir / "m.proto").write_text("""syntax = "proto3"; import "google/protobuf/timestamp.proto";
            message M { enum K { OFF = 0; ON = 1; } K k = 1; float t = 2; uint64 big = 3; map<string, sint32> m = 4;
                        google.protobuf.Timestamp at = 5; repeated bool b = 6; }""")

        def protoc(*arguments, given=b""):
            return subprocess.run(["protoc", *arguments, "m.proto"], cwd=self.dir, input=given, capture_output=True, check=True).stdout
        protoc("--include_imports", "--descriptor_set_out=m.set")
        wire = protoc("--encode=M", given=b'k: ON t: 21.1 big: 18446744073709551615 m {key: "a" value: -2} at {seconds: 9} b: true')
        schema = {"schema": "m", "type": "protobuf", "descriptor_set": base64.b64encode((self.dir / "m.set").read_bytes()).decode()}
        rule = {"id": "r", "sql": "SELECT decode(payload, 'm') AS v, to_hex(encode(v, 'm')) AS again FROM 't'",
                "actions": [{"queue": {"name": "q"}}]}
        message = json.dumps({"topic": "t", "payload": {"base64": base64.b64encode(wire).decode()}})
        body = json.loads(self.run_tool("rules", "run", self.rules("m", rule, schema), "--input", "-", stdin=message).stdout)["output"]["body"]
        self.assertEqual(body, {"again": wire.hex(),
                                "v": {"k": "ON", "t": 21.1, "big": 2 ** 64 - 1, "m": {"a": -2}, "at": {"seconds": 9, "nanos": 0}, "b": [True]}})

    def test_convert(self):
        source = self.dir / "hot.sql"
        source.write_text("SELECT t FROM 'a/+'\r\nWHERE t > 30\r\n", encoding="utf-16", newline="")
        done = self.run_tool("rules", "convert", "--from", "AWS", str(source))
        self.assertIn("1 of 1 rules converted", done.stderr)
        (self.dir / "hot.json").write_text(done.stdout)
        self.assertIn("2 passed", self.run_tool("rules", "test", str(self.dir)).stdout)
        lost = self.run_tool("rules", "convert", "--from", "aws", "-", stdin="SELECT aws_lambda('f', *) AS a FROM 'a'", code=1)
        self.assertIn("let an http action", lost.stderr)
        other = self.run_tool("rules", "convert", "--from", "emqx", "-", stdin='SELECT peername FROM "a"', code=1)
        self.assertIn("differs: peername", other.stderr)
        page = '{"data": [{"sql": "SELECT qos FROM \'a\'"}], "meta": {"hasnext": true}}'
        self.assertIn("only one page", self.run_tool("rules", "convert", "--from", "emqx", "-", stdin=page, code=1).stderr)
        self.assertIn("SELECT or FOREACH", self.run_tool("rules", "convert", "--from", "emqx", "-", stdin="hello", code=2).stderr)

    def test_a_long_number_hides_no_other_field(self):
        folder = self.rules("good", HOT)
        for number in ("9" * 20, "9" * 25, "1e400"):
            path = self.dir / "capture.jsonl"
            payload = '{"serial": %s, "t": 31}' % number
            path.write_text(json.dumps({"topic": "plant/7/up", "payload": {"text": payload}}) + "\n")
            self.assertIn("alarms", self.run_tool("rules", "run", folder, "--input", str(path)).stdout, number)

    def test_numbers_have_no_unit(self):
        said = self.run_tool("rules", "check", self.rules("bad", {"queue": "q", "max_bytes": "10MB"}), code=1).stderr
        self.assertIn("10MB is 10000000", said)

    def test_an_error_points_at_its_place(self):
        folder = self.rules("bad", {**HOT, "sql": "SELECT nothing FROM 'a'"})
        text = self.run_tool("rules", "check", folder, code=1).stderr.splitlines()
        self.assertIn("unknown field 'nothing'", text[0])
        file, line, column = text[0].removeprefix("error: ").split(":")[:3]
        self.assertEqual(pathlib.Path(file).name, "rules.json")
        self.assertEqual((line, (pathlib.Path(file).read_text())[int(column) - 1:][:7]), ("1", "nothing"))
        self.assertEqual(text[1][text[2].index("^"):][:7], "nothing")
        report = json.loads(self.run_tool("rules", "check", folder, "--json", code=1).stdout)
        self.assertEqual(report["errors"][0]["column"], int(column))

    def test_test(self):
        good = self.rules("good", HOT)
        self.assertIn("1 passed, 0 failed", self.run_tool("rules", "test", good).stdout)
        wrong = {**HOT, "sql": HOT["sql"].replace("> 30", "> 31")}
        bad = self.rules("bad", wrong)
        junit = self.dir / "junit.xml"
        self.assertIn("0 passed, 1 failed",
                      self.run_tool("rules", "test", bad, "--junit", str(junit), code=1).stdout)
        self.assertEqual(xml.etree.ElementTree.parse(junit).getroot().get("failures"), "1")
        report = json.loads(self.run_tool("rules", "test", bad, "--json", code=1).stdout)
        self.assertEqual(report["failed"], 1)

    def test_the_examples_pass(self):
        self.run_tool("rules", "check", str(SOURCE / "docs/examples/rules"))
        self.run_tool("rules", "test", str(SOURCE / "docs/examples/rules"))

    def test_explain(self):
        folder = self.rules("good", HOT)
        shown = self.run_tool("rules", "explain", folder, "--message", json.dumps(CAPTURE[1]), code=1)
        self.assertRegex(shown.stdout, r"payload\.t > 30 +false")
        self.assertRegex(shown.stdout, r"payload\.t +29")
        message = self.dir / "message.json"
        message.write_text(json.dumps(CAPTURE[0]))
        fired = self.run_tool("rules", "explain", folder, "--message", str(message), "--json")
        self.assertEqual(json.loads(fired.stdout)[0]["verdict"], "fired")
        self.assertIn("no rule has a source", self.run_tool(
            "rules", "explain", folder, "--message", '{"topic": "other"}', code=1).stdout)
        self.run_tool("rules", "explain", folder, "--message", str(self.dir / "none"), code=2)
        self.assertIn("--message:1:2", self.run_tool(
            "rules", "explain", folder, "--message", "{", code=2).stderr)

    def test_run(self):
        folder = self.rules("good", HOT)
        done = self.run_tool("rules", "run", folder, "--input", self.capture())
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        self.assertEqual([(line["message"], line["output"]["key"]) for line in lines], [(1, "7")])
        self.assertIn("3 messages, 1 outputs, 0 failures", done.stderr)
        self.assertIn("matched 2, passed 1, no result 1", done.stderr)
        again = self.run_tool("rules", "run", folder, "--input", "-", stdin=json.dumps(CAPTURE[0]))
        self.assertEqual(len(again.stdout.splitlines()), 1)
        wrong = self.run_tool("rules", "run", folder, "--input", "-", stdin="\n{\"topic\": 1}\n", code=2)
        self.assertIn("-:2:", wrong.stderr)

    def test_diff(self):
        old = self.rules("old", HOT)
        new = self.rules("new", {**HOT, "sql": HOT["sql"].replace("> 30", "> 20")})
        done = self.run_tool("rules", "diff", old, new, "--input", self.capture(), code=1)
        self.assertIn("1 of 3 messages are routed differently", done.stdout)
        self.assertIn("+ {\"rule\":\"hot\"", done.stdout)
        changed = json.loads(self.run_tool(
            "rules", "diff", old, new, "--input", self.capture(), "--json", code=1).stdout)
        self.assertEqual(changed["changed"][0]["message"], 2)
        self.assertEqual(changed["fired_rules"], ["hot"])
        self.assertNotIn("no rule fires", self.run_tool("rules", "diff", old, old, "--input", self.capture()).stdout)
        idle = self.rules("idle", {**HOT, "sql": HOT["sql"].replace("> 30", "> 3000")})
        self.assertIn("no rule fires", self.run_tool("rules", "diff", idle, idle, "--input", self.capture()).stdout)

    def test_colours_are_for_terminals(self):
        master, slave = pty.openpty()
        self.addCleanup(os.close, master)
        env = {k: v for k, v in os.environ.items() if k != "NO_COLOR"}
        subprocess.run([PROGRAM, "rules", "test", self.rules("good", HOT)], stdout=slave,
                       env={**env, "TERM": "xterm"}, check=True)
        subprocess.run([PROGRAM, "rules", "test", self.rules("good", HOT)], stdout=slave,
                       env={**env, "TERM": "xterm", "NO_COLOR": "1"}, check=True)
        os.close(slave)
        shown = ""
        with contextlib.suppress(OSError):  # A terminal ends with EIO.
            while more := os.read(master, 4096):
                shown += more.decode()
        self.assertEqual(shown.count("1 passed"), 2)
        self.assertEqual(shown.count("\x1b[32m"), 1)

    def test_completion(self):
        script = self.run_tool("completion", "bash").stdout
        ask = script + "\nCOMP_WORDS=(causeway rules exp)\nCOMP_CWORD=2\n_causeway\necho \"${COMPREPLY[@]}\"\n" \
                       "COMP_WORDS=(causeway rules diff --i)\nCOMP_CWORD=3\n_causeway\necho \"${COMPREPLY[@]}\"\n"
        done = subprocess.run(["bash", "-c", ask], capture_output=True, text=True, check=True)
        self.assertEqual(done.stdout.split("\n")[:2], ["explain", "--input"])
        self.assertIn("complete -c causeway", self.run_tool("completion", "fish").stdout)
        self.assertIn("#compdef causeway", self.run_tool("completion", "zsh").stdout)
        self.run_tool("completion", "cmd", code=2)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
