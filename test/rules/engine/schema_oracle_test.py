#!/usr/bin/env python3
"""JSON Schemas against Python's jsonschema on generated cases: schema_oracle_test.py PROGRAM [SEED [SCHEMAS]]."""
import decimal
import json
import pathlib
import random
import subprocess
import sys
import tempfile

import jsonschema

PROGRAM = sys.argv[1]
SEED = int(sys.argv[2]) if len(sys.argv) > 2 else 84
SCHEMAS = int(sys.argv[3]) if len(sys.argv) > 3 else 600
VALUES = 30
decimal.getcontext().prec = 200
chance = random.Random(SEED)

KEYS = ["a", "b", "ab", "temp", "", "ä/~"]
# Old versions of jsonschema take true for 1 inside arrays and objects, so 0 and 1 stand only at the top.
NUMBERS = [2, 2.0, 3, -3, 6, 10, 2.5, 0.1, 0.3, 21.3, -0.75, 1e-7, 1e15, 2**53, 2**53 + 1, 2**63, 10**30, 10**30 + 1]
TEXTS = ["", "a", "ab", "abc", "2", "true", "äö", "😀", "a\0b", "temp-7", "A b"]
PATTERNS = ["^a", "b$", "^[a-z]+$", "[0-9]", "^.{2}$", "^(temp|ab)", "ä"]
TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"]


def some(make, least=0, most=3):
    return [make() for _ in range(chance.randint(least, most))]


def keys():
    return chance.sample(KEYS, chance.randint(0, 3))


def value(depth=0):
    kind = chance.randrange(7 if depth < 3 else 4)
    if kind < 4:
        return chance.choice([NUMBERS + [0, 1, 1.0, -0.0] * (depth == 0), NUMBERS, TEXTS, [None, True, False]][kind])
    return some(lambda: value(depth + 1), 0, 4) if kind == 4 else {key: value(depth + 1) for key in keys()}


def schema(depth, references):
    """`references` may stand here. Below a member or an item, a reference to the whole ends too."""
    if chance.random() < 0.08:
        return chance.random() < 0.6
    if depth and references and chance.random() < 0.15:
        return {"$ref": chance.choice(references)}

    def same():
        return schema(depth + 1, references)

    def inner():
        return schema(depth + 1, [*references, "#"])

    def count():
        return chance.randint(0, 3)

    def bound():
        return chance.choice(NUMBERS)
    groups = [
        {"type": lambda: chance.choice([chance.choice(TYPES), chance.sample(TYPES, 3)])},
        {"enum": lambda: some(value, 1, 8)}, {"const": value},
        {"minimum": bound, "maximum": bound}, {"exclusiveMinimum": bound, "exclusiveMaximum": bound},
        {"multipleOf": lambda: chance.choice([1, 2, 3, 0.1, 0.25, 2.5, 1e-8, 1e10])},
        {"minLength": count, "maxLength": count}, {"pattern": lambda: chance.choice(PATTERNS)},
        {"minItems": count, "maxItems": count}, {"uniqueItems": lambda: chance.random() < 0.9},
        {"minProperties": count, "maxProperties": count}, {"required": keys}]
    if depth < 3:
        groups += 2 * [
            {"items": inner}, {"items": lambda: some(inner, 1), "additionalItems": inner}, {"contains": inner},
            {"properties": lambda: {key: inner() for key in keys()}, "additionalProperties": inner,
             "patternProperties": lambda: {chance.choice(PATTERNS): inner() for _ in range(2)}},
            {"propertyNames": inner},
            {"dependencies": lambda: {key: chance.choice([keys, same])() for key in keys()}},
            {chance.choice(["allOf", "anyOf", "oneOf"]): lambda: some(same, 1)}, {"not": same},
            {"if": same, "then": same, "else": same}]
    made = {key: make() for group in some(lambda: chance.choice(groups), 1) for key, make in group.items()
            if chance.random() < 0.8}
    # jsonschema 4.10 raises an exception for each of these two.
    if isinstance(made.get("items"), bool):
        made.pop("additionalItems", None)
    if made.get("additionalItems") is False:
        made["additionalItems"] = {"not": {}}
    return made


def whole_schema():
    made = schema(0, ["#/definitions/one", "#/definitions/t~1w%20o"])
    definitions = {"one": schema(1, ["#/definitions/t~1w%20o"]), "t/w o": schema(2, [])}
    return made if isinstance(made, bool) else made | {"definitions": definitions}


def exact(document):
    """With numbers as they are written, since as doubles 0.3 is no multiple of 0.1."""
    def number(text):
        read = decimal.Decimal(text)
        return int(read) if read == int(read) else read
    return json.loads(json.dumps(document), parse_float=number)


def main():
    print("seed", SEED)
    schemas = [whole_schema() for _ in range(SCHEMAS)]
    cases = [(index, value()) for index in range(SCHEMAS) for _ in range(VALUES)]
    objects = [{"schema": f"s{index}", "type": "json", "source": one} for index, one in enumerate(schemas)]
    objects += [{"id": f"r{index}", "sql_version": 2, "actions": [{"queue": {"name": "q"}}],
                 "sql": f"SELECT matches_schema(payload, 's{index}') AS ok, schema_error(payload, 's{index}') AS why "
                        f"FROM 't/{index}'"} for index in range(SCHEMAS)]
    messages = "".join(json.dumps({"topic": f"t/{index}", "payload": {"text": json.dumps(one)}}) + "\n"
                       for index, one in cases)
    with tempfile.TemporaryDirectory() as folder:
        (pathlib.Path(folder) / "rules.json").write_text(json.dumps(objects))
        done = subprocess.run([PROGRAM, "rules", "run", folder, "--input", "-"], input=messages, capture_output=True,
                              text=True, check=False)
    outputs = [json.loads(line)["output"] for line in done.stdout.split("\n") if line]
    assert len(outputs) == len(cases), done.stderr[:2000]
    judges = [jsonschema.Draft7Validator(exact(one)) for one in schemas]
    valid = 0
    for (index, one), output in zip(cases, outputs):
        expected, said = judges[index].is_valid(exact(one)), output.get("body", {})
        assert said.get("ok") is expected and (said["why"] is None) is expected, \
            (json.dumps(schemas[index]), json.dumps(one), expected, output)
        assert expected or " must " in said["why"] or said["why"].endswith(" is not allowed"), said
        valid += expected
    print(len(cases), "cases agree, of which", valid, "are valid")
    assert len(cases) / 5 < valid < len(cases) * 4 / 5


main()
