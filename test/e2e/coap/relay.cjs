// node-coap as a relay of coap_clients.py.
const readline = require("node:readline");
const coap = require("coap");

function request(method, path, payload) {
  const url = new URL(`${process.env.BASE}/${path}`);
  const sending = coap.request({
    hostname: url.hostname, port: Number(url.port), pathname: decodeURIComponent(url.pathname), query: url.search.slice(1),
    method: method === "post" ? "POST" : "GET", observe: method === "observe",
  });
  if (payload.length > 1024) {
    sending.setOption("Block1", Buffer.of(6)); // It sends blocks only if it is asked to.
  }
  return new Promise((resolve) => sending.on("response", resolve).end(payload));
}

async function main() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [, method, path, payload] = /^(\S+) (\S+) (.*)$/.exec(line);
    if (method === "race") {
      const both = await Promise.all(payload.split("\t").map((one) => request("post", path, one)));
      console.log(`response ${both.map((one) => one.code).join()}`);
      continue;
    }
    const response = await request(method, path, payload);
    console.log(`response ${response.code} ${response.payload.toString("hex")}`);
    if (method === "observe" && response.code === "2.05") {
      let isFirst = response.payload.length !== 0;
      response.on("data", (note) => {
        console.log(isFirst ? "" : `note ${note.toString("hex")}`);
        isFirst = false;
      });
    }
  }
  process.exit(0);
}

main();
