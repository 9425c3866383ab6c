// Random edits of JSON as people write it: the text must say what a plain model says, and keep its comments.
// Usage: node console_json_test.cjs [SEED], in a folder with the console's sources and packages.
const assert = require("node:assert/strict");
const { buildSync } = require(`${process.cwd()}/node_modules/esbuild`);

const built = buildSync({ entryPoints: ["src/text/json.ts"], format: "iife", globalName: "json", write: false });
const { parse, withValue, treeOf, patchOf } = new Function(`${built.outputFiles[0].text}; return json`)();

let seed = Number(process.argv[2] ?? Date.now() % 2147483646) + 1;
console.log(`seed ${seed - 1}`);
const below = (count) => (seed = (seed * 48271) % 2147483647) % count;
const oneOf = (all) => all[below(all.length)];
const KEYS = ["a", "b", "c", 'd"}'];

function anyValue(depth) {
  const kind = below(depth > 0 ? 4 : 2);
  if (kind < 2) return oneOf([1.5, -2e30, true, null, "", "// no comment", 'x",]\n']);
  const pairs = KEYS.filter(() => below(2)).map((key) => [key, anyValue(depth - 1)]);
  return kind === 2 ? Object.fromEntries(pairs) : pairs.map((pair) => pair[1]);
}

// Comments that the root holds itself say KEEP. The others may go with their value.
function written(value, newline, note = "KEEP") {
  if (!(value instanceof Object)) return JSON.stringify(value);
  const gap = () => oneOf(["", " ", `${newline}  `, ` // ${note}, "]${newline}`, `/* ${note} } */`]);
  const list = Array.isArray(value);
  const members = Object.entries(value).map(
    ([key, one]) => `${gap()}${list ? "" : `${JSON.stringify(key)}: `}${written(one, newline, "inner")}${gap()}`,
  );
  return `${list ? "[" : "{"}${members.join(",")}${members.length ? oneOf(["", ","]) : ""}${gap()}${list ? "]" : "}"}`;
}

function edit(text, model) {
  const path = [];
  for (let at = model; ; at = at[path.at(-1)]) {
    const key = Array.isArray(at) ? below(at.length + 1) : oneOf(KEYS);
    path.push(key);
    if (at[key] instanceof Object && below(2)) continue;
    const value = below(2) ? anyValue(2) : undefined;
    if (value !== undefined) at[key] = value;
    else if (Array.isArray(at)) at.splice(key, 1);
    else delete at[key];
    return withValue(text, path, value);
  }
}

for (let round = 0; round < 1000; ++round) {
  const model = { a: anyValue(3), c: anyValue(3) };
  const newline = oneOf(["\n", "\r\n"]);
  let text = `// KEEP${newline}${written(model, newline)}`;
  const comments = text.split("KEEP").length;
  for (let step = 0; step < 5; ++step) {
    const before = text;
    text = edit(text, model);
    const both = `${before}\nbecame\n${text}`;
    assert.doesNotThrow(() => parse(text), both);
    assert.deepEqual(parse(text).value, model, both);
    assert.equal(text.split("KEEP").length, comments, both);
    assert.ok(newline === "\n" || !/[^\r]\n/.test(text), both);
  }
}
for (const text of ["", "{", '{"a" 1}', "[1 2]", "{a: 1}", '["x]', "[1] 2", "[,]", "/* [", "[".repeat(100_000)])
  assert.throws(() => parse(text), /at line 1, column \d+/, text.slice(0, 20));

// A patch, merged as RFC 7386 says, leads from one state to the other. A shadow holds no null.
const isObject = (value) => value instanceof Object && !Array.isArray(value);
function merged(state, patch) {
  if (!isObject(patch)) return patch;
  const all = { ...(isObject(state) && state) };
  for (const [key, value] of Object.entries(patch))
    if (value === null) delete all[key];
    else all[key] = merged(all[key], value);
  return all;
}
for (let round = 0; round < 2000; round++) {
  const [before, after] = [0, 1].map(() => merged({}, { a: anyValue(3), b: anyValue(2) }));
  const treeFor = (value) => treeOf(JSON.stringify(value));
  assert.deepEqual(merged(before, JSON.parse(patchOf(treeFor(before), treeFor(after)) ?? "{}")), after);
  assert.equal(patchOf(treeFor(after), treeFor(after)), undefined);
}
