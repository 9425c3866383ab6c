// node build.js FOLDER: writes the bundle there. The same sources and lock file give the same bytes.
import { build } from "esbuild";
import { readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";

const outdir = process.argv[2];
const banner = "/* Built from gateway/admin/console/web. licenses.txt credits the libraries in it. */";

// uPlot hangs its kinds of chart and its utilities on its constructor, where no bundler can see that they are unused.
const UNUSED = /^\t*(\(paths\.(stepped|bars|spline)|uPlot\.(join|tzDate)) += .*$/gm;
const onlyLineCharts = {
  name: "only-line-charts",
  setup: ({ onLoad }) =>
    onLoad({ filter: /uPlot\.esm\.js$/ }, ({ path }) => ({ contents: readFileSync(path, "utf8").replace(UNUSED, "") })),
};

const { metafile } = await build({
  entryPoints: [
    { in: "src/main.tsx", out: "app" },
    { in: "src/style/app.css", out: "app" },
    { in: "src/index.html", out: "index" },
    { in: "src/icon.svg", out: "icon" },
  ],
  loader: { ".html": "copy", ".svg": "copy" },
  plugins: [onlyLineCharts],
  banner: { js: banner, css: banner },
  target: ["chrome111", "firefox115", "safari16.4"],
  format: "esm",
  bundle: true,
  splitting: true, // What import() names becomes a file with its hash in its name.
  minify: true,
  legalComments: "none",
  lineLimit: 2000, // Each line break costs about two bytes with gzip.
  metafile: true,
  outdir,
});

const written = Object.keys(metafile.outputs).map((path) => basename(path));
for (const name of readdirSync(outdir)) {
  if (/-\w{8}\.js$/.test(name) && !written.includes(name)) rmSync(`${outdir}/${name}`);
}

const packages = Object.keys(metafile.inputs).flatMap(
  (file) => /(?<=node_modules\/)(?:@[^/]+\/)?[^/]+/.exec(file) ?? [],
);
const credits = [...new Set(packages)].sort().map((name) => {
  const { version } = JSON.parse(readFileSync(`node_modules/${name}/package.json`, "utf8"));
  return `== ${name} ${version}\n\n${readFileSync(`node_modules/${name}/LICENSE`, "utf8").trim()}\n`;
});
writeFileSync(
  `${outdir}/licenses.txt`,
  ["Causeway's console contains these libraries.\n", ...credits].join("\n").replaceAll("\r", ""),
);
