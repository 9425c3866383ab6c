// The command lines of the view Connect, in the cases that a test on loopback cannot set up.
// Usage: node console_lines_test.cjs, in a folder with the console's sources and packages.
const assert = require("node:assert/strict");
const { execFileSync } = require("node:child_process");
const { buildSync } = require(`${process.cwd()}/node_modules/esbuild`);

function load(path) {
  const built = buildSync({ entryPoints: [path], bundle: true, format: "iife", globalName: "all", write: false });
  return new Function(`${built.outputFiles[0].text}; return all`)();
}
const { quoted } = load("src/text/shell.ts");
const { hostOf, topicsOf, urlOf } = load("src/views/connect/lines.ts");

const words = ["", "plain/a-1", "it's", "a  b", "$HOME", "`echo a`", "a;b", "*", "~", "#a", '"\\', "a\nb", "{a,b}", "ä"];
const printed = execFileSync("sh", ["-c", `printf '%s\\0' ${words.map(quoted).join(" ")}`], { encoding: "utf8" });
assert.deepEqual(printed.split("\0").slice(0, -1), words);

const listener = { protocol: "mqtt", type: "tls", host: "own.example", port: 8883, product: "" };
for (const [changes, reached, url] of [
  [{ bind: "0.0.0.0:8883" }, "hub.example", "mqtts://hub.example:8883"],
  [{ bind: "[::]:8883" }, "[::1]", "mqtts://[::1]:8883"],
  [{ bind: "0.0.0.0:8883" }, "[::1]", "mqtts://own.example:8883"],
  [{ bind: "0.0.0.0:8883" }, undefined, "mqtts://own.example:8883"],
  [{ bind: "192.0.2.1:8883" }, "hub.example", "mqtts://own.example:8883"],
  [{ bind: "0.0.0.0:9093", protocol: "kafka" }, "hub.example", "own.example:8883"],
]) {
  const one = { ...listener, ...changes };
  assert.equal(urlOf(one, hostOf(one, reached)), url);
}

for (const [name, topics, topic] of [
  ["d1", ["${product}/${device}/up/#"], "p/d1/up"],
  ["d1", ["#"], "hello"],
  ["d1", ["$thing/${device}", "by/${clientid}", "a/+/${device}"], "a/hello/d1"],
  ["a/b", ["${device}/up"], undefined],
]) {
  const product = { name: "p", permissions: [{ effect: "allow", action: "both", topics }] };
  assert.equal(topicsOf(listener, { device: { name }, product }).topic, topic);
}
