// The other end of test/e2e/chromium.py: a command on each line of the input, its result on a line of the output.
const { createInterface } = require("node:readline");
const { chromium } = require("playwright-core");
const axe = require("axe-core");

const WIDE = { width: 1360, height: 860 };
const PHONE = { width: 360, height: 740 };
const faults = [];
let browser;
let page;

// An open dialog is all that a person can reach. `row` narrows it to the row of a table with that text, or to the
// group of fields or the card with that name.
async function scope(row) {
  const dialog = page.locator("dialog[open]");
  const reach = (await dialog.count()) ? dialog : page;
  if (!row) return reach;
  const named = { name: row, exact: true };
  const card = reach.locator(".card", { has: page.getByRole("heading", named) });
  return reach.locator("tr", { hasText: row }).or(reach.getByRole("group", named)).or(card);
}

const painted = () =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

async function violations(runOnly) {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
  return page.evaluate(
    async (options) => {
      const { violations } = await window.axe.run(options);
      return violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`);
    },
    { runOnly, preload: false, resultTypes: ["violations"] },
  );
}

const overflows = () =>
  page.evaluate(() =>
    [...document.querySelectorAll("html, dialog, .card, .table, td, dd, h1, h2, .notice")]
      .filter((box) => box.scrollWidth > box.clientWidth + 1)
      .map((box) => `too wide at ${innerWidth} px: ${box.outerHTML.slice(0, 160)}`),
  );

const commands = {
  async launch(executablePath, flags) {
    // No name is resolved, so the browser reaches nothing but the loopback addresses that it is given.
    const args = [
      "--disable-background-networking",
      "--disable-component-update",
      "--no-proxy-server",
      "--disable-gpu",
      "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*",
      ...flags,
    ];
    browser = await chromium.launch({ executablePath, args, timeout: 300_000 });
  },
  async fresh(limitMs, script) {
    await page?.context().close();
    page = await browser.newPage({ viewport: WIDE });
    page.setDefaultTimeout(limitMs);
    page.on("pageerror", (error) => faults.push(error.stack));
    // Violations of the CSP are logged. So are answers such as 401 and 404, which are no fault of the page.
    page.on(
      "console",
      (line) =>
        line.type() === "error" && !line.text().startsWith("Failed to load resource") && faults.push(line.text()),
    );
    page.on("dialog", (dialog) => dialog.accept());
    if (script) await page.addInitScript(script);
  },
  async open(url) {
    await page.goto(url);
    await painted();
  },
  async click(name, row) {
    const within = await scope(row);
    const named = (role) => within.getByRole(role, { name, exact: true });
    await named("button").or(named("link")).or(named("checkbox")).or(named("switch")).first().click();
    await painted().catch(() => page.waitForLoadState()); // the click may have left the page
  },
  async fill(label, text, row) {
    const field = (await scope(row)).getByLabel(label, { exact: true });
    if (await field.evaluate((control) => control.tagName === "SELECT")) await field.selectOption({ label: text });
    else await field.fill(text);
  },
  choose: (label, path) => page.getByLabel(label, { exact: true }).setInputFiles(path),
  withhold: (url, on) => (on ? page.route(url, (route) => route.fulfill({ status: 404 })) : page.unroute(url)).then(() => {}),
  // The next change at that URL reaches the hub, and its answer does not reach the page.
  async loseAnswer(url) {
    const lose = async (route) => {
      if (route.request().method() === "GET") return route.continue();
      await route.fetch();
      await route.abort();
      await page.unroute(url, lose);
    };
    await page.route(url, lose);
  },
  choose: (label, path) => page.getByLabel(label, { exact: true }).setInputFiles(path),
  async download(link, folder, row) {
    const [file] = await Promise.all([page.waitForEvent("download"), commands.click(link, row)]);
    await file.saveAs(`${folder}/${file.suggestedFilename()}`);
  },
  reload: () => page.reload().then(painted),
  focus: (label) => page.getByLabel(label, { exact: true }).focus(),
  press: (key) => page.keyboard.press(key),
  type: (text) => page.keyboard.insertText(text),
  see: (text, state) => page.getByText(text).filter({ visible: true }).first().waitFor({ state }),
  wait: (selector, state) => page.locator(selector).first().waitFor({ state }),
  evaluate: (expression) => page.evaluate(expression),
  async inspect(stem) {
    await commands.wait("[aria-busy=true]", "detached");
    const found = [];
    const looks = [
      ["wide", "light", ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]],
      ["phone", "light"],
      ["phone", "dark", ["color-contrast", "link-in-text-block", "target-size", "scrollable-region-focusable"]],
      ["wide", "dark"],
    ];
    for (const [size, colorScheme, rules] of looks.filter((look) => stem || look[2]).reverse()) {
      await page.setViewportSize(size === "wide" ? WIDE : PHONE);
      await page.emulateMedia({ colorScheme });
      await commands.wait(`html[data-theme=${colorScheme}]`, "attached");
      await painted();
      const check = async () => [...(await violations(rules)), ...(await overflows())];
      // The page may change while it is measured, so only what is found again counts.
      if (rules && (await check()).length) found.push(...(await check()));
      if (stem)
        await page.screenshot({
          path: `${stem}-${size}-${colorScheme}.png`,
          fullPage: (await scope()) === page,
          caret: "initial",
        });
    }
    faults.push(...found.map((text) => `${page.url().slice(0, 100)}: ${text}`));
  },
  async picture(path, viewport) {
    await page.setViewportSize(viewport);
    await painted();
    await page.screenshot({ path, caret: "initial" });
  },
  faults: () => faults.splice(0),
};

(async () => {
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, ...parameters] = JSON.parse(line);
    try {
      console.log(JSON.stringify({ value: await commands[name](...parameters) }));
    } catch (error) {
      const text = await page
        ?.evaluate("[...document.querySelectorAll('dialog, main')].reverse().map(e => e.innerText).join()")
        .catch(String);
      console.log(
        JSON.stringify({
          error: `${error.message}\n${faults.join("\n")}\nThe page says: ${text?.replace(/\s+/g, " ").slice(0, 1500)}`,
        }),
      );
    }
  }
  await browser?.close();
})();
