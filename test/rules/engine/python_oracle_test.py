#!/usr/bin/env python3
"""Rules against Python's decimal, datetime, zoneinfo and struct: python_oracle_test.py PROGRAM [TEST]."""
import bisect
import collections
import datetime
import decimal
import json
import math
import os
import pathlib
import random
import shutil
import struct
import subprocess
import sys
import tempfile
import unittest
import zoneinfo
from decimal import ROUND_CEILING, ROUND_DOWN, ROUND_FLOOR, ROUND_HALF_EVEN, ROUND_HALF_UP, Decimal

PROGRAM = sys.argv.pop(1)
SEED = 31
MINUTE, HOUR, DAY = 60_000, 3_600_000, 86_400_000
decimal.getcontext().prec = 1000


def rule(sql, name="r"):
    return {"id": name, "sql": sql, "sql_version": 2, "actions": [{"queue": {"name": "q"}}]}


def tool(command, objects, *args, stdin="", env=None):
    with tempfile.TemporaryDirectory() as folder:
        (pathlib.Path(folder) / "rules.json").write_text(json.dumps(objects))
        return subprocess.run([PROGRAM, "rules", command, folder, *args], input=stdin, capture_output=True,
                              text=True, check=False, env={**os.environ, **(env or {})})


def run(objects, messages, *args, env=None):
    """The lines of `rules run`, with decimals as they are written."""
    done = tool("run", objects, "--input", "-", *args, stdin="".join(json.dumps(m) + "\n" for m in messages), env=env)
    assert done.stdout, done.stderr
    return [json.loads(line, parse_float=Decimal) for line in done.stdout.splitlines()]


def each(expression, items, *definitions, at_once=200):
    """The expression for each `x` of the items, which are JSON texts."""
    messages = [{"topic": "t", "payload": {"text": "[" + ",".join(items[at:at + at_once]) + "]"}}
                for at in range(0, len(items), at_once)]
    lines = run([rule(f"SELECT (FOREACH payload AS x DO {expression}) AS v FROM 't'"), *definitions], messages)
    assert all("body" in line["output"] for line in lines), [line for line in lines if "body" not in line["output"]][0]
    results = [value for line in lines for value in line["output"]["body"]["v"]]
    assert len(results) == len(items)
    return results


def cut(number, places, rounding):
    return Decimal(number).quantize(Decimal(1).scaleb(-places), rounding)


class Numbers(unittest.TestCase):
    def setUp(self):
        self.random = random.Random(SEED)

    def decimals(self, count):
        """Shortest texts of doubles: short ones that end on a half, their neighbours, and any."""
        texts = []
        for _ in range(count):
            digits = self.random.randrange(10 ** self.random.randint(0, 15))
            sign, last = self.random.choice("+-"), self.random.choice("059")
            short = float(f"{sign}{digits}{last}e-{self.random.randint(1, 16)}")
            texts += [repr(short), repr(math.nextafter(short, self.random.choice([-math.inf, math.inf]))),
                      repr(self.random.uniform(-1, 1) * 10 ** self.random.randint(-18, 15))]
        return texts

    def test_prices_stay_as_they_are(self):
        prices = [str(Decimal(cents) / 100) for cents in range(10_000)]
        self.assertEqual([price for price, got in zip(prices, each("trunc(x, 2)", prices, at_once=2000))
                          if got != Decimal(price)], [])

    def test_rounding(self):
        texts = self.decimals(500) + ["1.005", "2.675", "0.285", "1.45", "9.995", "0.49999999999999994", "5e-324",
                                      "9007199254740993", "-9007199254740993", "0.0", "7"]
        cases = [(text, min(15, max(0, -Decimal(text).as_tuple().exponent - self.random.choice([0, 1, 1, 2, 9]))))
                 for text in texts]
        results = each("[round(x[1], x[2]), trunc(x[1], x[2]), float2str(x[1], x[2]), round(x[1]), trunc(x[1]), "
                       "int(x[1]), floor(x[1]), ceil(x[1]), abs(x[1]), sign(x[1]), number(str(x[1]))]",
                       [f"[{text},{places}]" for text, places in cases])
        for (text, places), got in zip(cases, results):
            half_up = cut(text, places, ROUND_HALF_UP)
            self.assertEqual(got, [half_up, cut(text, places, ROUND_DOWN), f"{half_up.normalize():f}",
                                   *(cut(text, 0, how) for how in (ROUND_HALF_UP, ROUND_DOWN, ROUND_DOWN, ROUND_FLOOR,
                                                                   ROUND_CEILING)),
                                   abs(Decimal(text)), Decimal(text).compare(0), Decimal(text)], (text, places))

    def test_remainders(self):
        texts = [text for text in self.decimals(150) if float(text) != 0]
        pairs = list(zip(texts, reversed(texts))) + [("0.3", "0.1"), ("19.99", "1"), ("1e300", "7e-300"),
                                                     ("9223372036854775807", "10"), ("0", "2.5")]
        for (a, b), got in zip(pairs, each("[fmod(x[1], x[2]), remainder(x[1], x[2])]",
                                           [f"[{a},{b}]" for a, b in pairs])):
            self.assertEqual([float(one) for one in got], [float(Decimal(a) % Decimal(b))] * 2, (a, b))

    def test_formats_round_the_double_as_c_and_erlang_do(self):
        texts = self.decimals(100) + ["0.125", "2.5", "2.675"]
        for text, got in zip(texts, each("sprintf('%.2f %.3e %g ~.2f', x, x, x, x)", texts)):
            exact = Decimal(float(text))
            self.assertEqual(got, f"{cut(exact, 2, ROUND_HALF_EVEN)} {float(text):.3e} {float(text):g} "
                                  f"{cut(exact, 2, ROUND_HALF_UP)}")

    def test_what_computes_with_doubles_is_right_in_15_digits(self):
        texts = [repr(round(self.random.uniform(0.001, 50), 3)) for _ in range(60)]
        results = each("[sqrt(x), exp(x / 64), ln(x + 2), log10(x + 2), log2(x + 2), power(x, 1.5), "
                       "array_sum([x, x, 0.1]), array_avg([x, 0.1])]", texts)
        with decimal.localcontext(decimal.Context(prec=30)):
            for x, got in zip(map(Decimal, texts), results):
                tenth = Decimal("0.1")
                wanted = [x.sqrt(), (x / 64).exp(), (x + 2).ln(), (x + 2).log10(), (x + 2).ln() / Decimal(2).ln(),
                          x ** Decimal("1.5"), x + x + tenth, (x + tenth) / 2]
                self.assertLess(max(abs(one / right - 1) for one, right in zip(got, wanted)), Decimal("1e-15"), x)

    def integers(self):
        edges = [sign * 2 ** bits + step for bits in (0, 7, 8, 63, 64, 72) for sign in (1, -1) for step in (-1, 0, 1)]
        return edges + [self.random.randint(-10 ** digits, 10 ** digits) for digits in range(1, 38)]

    def test_cbor_keeps_every_digit(self):
        def integer(value):
            major, n = (0, value) if value >= 0 else (1, -1 - value)
            if n < 24:
                return bytes([major << 5 | n])
            for code, size in enumerate((1, 2, 4, 8), 24):
                if n < 256 ** size:
                    return bytes([major << 5 | code]) + n.to_bytes(size, "big")
            size = (n.bit_length() + 7) // 8
            return bytes([0xc2 + major, 0x40 + size]) + n.to_bytes(size, "big")

        values = self.integers()
        self.assertEqual(each("to_hex(encode(x, 'cbor'))", [str(value) for value in values]),
                         [integer(value).hex() for value in values])
        scaled = [(value, self.random.randint(-30, 30)) for value in values]
        items = [integer(value) for value in values] + [b"\xc4\x82" + integer(e) + integer(m) for m, e in scaled]
        results = each("[decode(hexstr2bin(x), 'cbor'), decode(encode(decode(hexstr2bin(x), 'cbor'), 'cbor'), 'cbor')]",
                       [f'"{item.hex()}"' for item in items], at_once=50)
        self.assertEqual(results, [[one, one] for one in values + [Decimal(m).scaleb(e) for m, e in scaled]])

    def test_avro_decimals_keep_every_digit(self):
        def schema(called, **keys):
            return {"schema": called, "type": "avro", "source": {"logicalType": "decimal", "precision": 38, **keys}}

        values = self.integers()
        sent = []
        for value in values:
            size = (value if value >= 0 else ~value).bit_length() // 8 + 1
            sent.append([(bytes([2 * size]) + value.to_bytes(size, "big", signed=True)).hex(),
                         value.to_bytes(16, "big", signed=True).hex()])
        results = each("[decode(hexstr2bin(x[1]), 'b'), decode(hexstr2bin(x[2]), 'f'), "
                       "to_hex(encode(decode(hexstr2bin(x[1]), 'b'), 'b')), "
                       "to_hex(encode(decode(hexstr2bin(x[2]), 'f'), 'f'))]", [json.dumps(pair) for pair in sent],
                       schema("b", type="bytes", scale=4), schema("f", type="fixed", name="F", size=16), at_once=50)
        self.assertEqual(results, [[Decimal(value).scaleb(-4), value, *pair] for value, pair in zip(values, sent)])

    def test_sparkplug_arrays(self):
        cases = []
        for datatype, letter in (*zip(range(22, 32), "bhiqBHIQfd"), (34, "q")):
            bits = 8 * struct.calcsize("<" + letter)
            values = [1.25, -89.5] if letter in "fd" else (
                [-2 ** (bits - 1), -12, 2 ** (bits - 1) - 1] if letter.islower() else [52, 2 ** bits - 1])
            packed = struct.pack(f"<{len(values)}{letter}", *values)
            metric = bytes([0x20, datatype, 0x82, 0x01, len(packed)]) + packed
            cases.append(((bytes([0x12, len(metric)]) + metric).hex(), values))
        self.assertEqual(each("decode(hexstr2bin(x), 'sparkplug').metrics[1].value", [f'"{s}"' for s, _ in cases]),
                         [values for _, values in cases])


def local(ms, zone):
    return datetime.datetime.fromtimestamp(ms // 1000, zoneinfo.ZoneInfo(zone))


def moment(text):
    return int(datetime.datetime.fromisoformat(text + "+00:00").timestamp()) * 1000


# Days on which the clocks change: by an hour, by half an hour, at midnight, and by a whole day.
CHANGES = [("Europe/Berlin", "2024-03-31"), ("Europe/Berlin", "2024-10-27"), ("America/New_York", "2041-11-03"),
           ("America/Santiago", "2024-09-08"), ("America/Havana", "2024-11-03"), ("Australia/Lord_Howe", "2024-04-07"),
           ("Pacific/Apia", "2011-12-30"), ("Asia/Kathmandu", "2024-01-01")]


class Times(unittest.TestCase):
    def test_patterns_in_zones(self):
        chance = random.Random(SEED)
        cases = [(zone, moment(day + "T00:00") + step * 97 * MINUTE) for zone, day in CHANGES for step in range(-9, 12)]
        cases += [(chance.choice(CHANGES)[0], chance.randrange(10 ** 9, 3 * 10 ** 9) * 1000) for _ in range(150)]
        percent = "%F %T %y %j %I %p %a %A %b %B %e %k %l %-d %u %w %G-%V %D %R %z %Z"
        letters = "yy M MMM MMMM d DDD E EEEE hh h a xxxx-ww e Z z"
        same = "%y %-m %b %B %-d %j %a %A %I %-I %p %G-%V %u %z %Z"
        results = each(f"[format_date('millisecond', x[1], '{percent}', x[2]), parse_time('{letters}', x[2], x[1]), "
                       "time_to_epoch(parse_time('EEE, d MMM yy h:mm:ss a XXX', x[2], x[1]), "
                       "'EEE, d MMM yy h:mm:ss a XXX'), "
                       "date_to_unix_ts('second', x[1], '%F %T', format_date('millisecond', x[1], '%F %T', x[2]))]",
                       [json.dumps(case) for case in cases], at_once=100)
        for (zone, ms), got in zip(cases, results):
            time = local(ms, zone)
            self.assertEqual(got, [time.strftime(percent), time.strftime(same), ms, time.replace(fold=0).timestamp()],
                             (zone, ms))

    def check_windows(self, zone, hours, late, messages, hops=1):
        """Each message is (its arrival, its own time). Hops of `hours` are counted on the zone's clock."""
        def number(ms):
            # The clocks may show the same again, but a window that has ended does not come back.
            shown = (t + local(t, zone).utcoffset() // datetime.timedelta(milliseconds=1)
                     for t in (ms, ms - ms % (HOUR // 2) - 1, ms - ms % (HOUR // 2) - 1 - HOUR // 2))
            return max(shown) // (hours * HOUR)

        def start(hop):
            near = hop * hours * HOUR
            quarters = range(near - DAY, near + DAY, HOUR // 4)
            return quarters[bisect.bisect_left(quarters, hop, key=number)]

        times, missed = collections.defaultdict(list), 0
        for at, own in messages:
            missed += number(own) < number(at - (late or 0))
            for last in range(max(number(own), number(at - (late or 0))), number(own) + hops):
                times[last].append(own)
        wanted = [{"at": start(last + 1) + (late or 0), "s": start(last + 1 - hops), "e": start(last + 1),
                   "n": len(own), "f": min(own), "l": max(own)} for last, own in sorted(times.items())]
        sql = ("SELECT window_start AS s, window_end AS e, count(*) AS n, first(payload) AS f, last(payload) AS l "
               f"FROM 't' GROUP BY hopping('{hops * hours}h', '{hours}h', '{zone}')")
        sql += f" TIME BY payload LATE '{late}ms'" if late else ""
        lines = run([rule(sql)], [{"topic": "t", "timestamp": at, "payload": own} for at, own in messages],
                    "--then", "30d")
        self.assertEqual([{"at": line["timer_at_ms"], **line["output"]["body"]}
                          for line in lines if "timer_at_ms" in line], wanted, sql)
        self.assertEqual([line["output"]["failed"]["reason"] for line in lines if "timer_at_ms" not in line],
                         ["late"] * missed, sql)

    def test_windows_follow_the_clocks(self):
        chance = random.Random(SEED)
        shapes = [(24, None, 1), (24, 30 * HOUR, 3), (8, 3 * HOUR, 1), (2, None, 2), (168, HOUR, 1)]
        for index, (zone, day) in enumerate(CHANGES):
            for hours, late, hops in shapes if index < 2 else shapes[:2]:
                start = moment(day + "T00:00") - 2 * DAY
                arrivals = sorted(start + chance.randrange(4 * DAY) for _ in range(chance.choice([12, 150])))
                own = [at - chance.randint(-10 * MINUTE, 2 * late) if late else at for at in arrivals]
                self.check_windows(zone, hours, late, list(zip(arrivals, own)), hops)

    def test_only_files_of_zones_are_opened(self):
        with tempfile.TemporaryDirectory() as folder:
            zones = pathlib.Path(folder) / "zones"
            zones.mkdir()
            for path in (zones / "Site", zones / "localtime", zones.parent / "Outside"):
                shutil.copy("/usr/share/zoneinfo/Asia/Tokyo", path)
            (zones / "Damaged").write_text("TZif")
            names = ["Site", "localtime", "Damaged", "../Outside", f"{folder}/Outside", "file:Site", "Asia/Tokyo"]
            lines = run([rule("SELECT timezone_to_offset_seconds(payload.zone) AS s FROM 't'")],
                        [{"topic": "t", "payload": {"zone": name}} for name in names], env={"TZDIR": str(zones)})
            self.assertEqual([line["output"].get("body") for line in lines], [{"s": 32400}] + [None] * 6)
            done = tool("check", [rule("SELECT parse_time('HH', timestamp, 'Asia/Tokyo') AS h FROM 't'")],
                        env={"TZDIR": folder + "/none"})
            self.assertEqual(done.returncode, 0)
            self.assertIn("install the package tzdata", done.stdout)


if __name__ == "__main__":
    print("seed", SEED)
    unittest.main()
