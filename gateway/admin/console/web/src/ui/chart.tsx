import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { useStore } from "../store";
import { number, time } from "../text/format";
import { theme } from "./theme";

const HEIGHT = 150;
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

function optionsFor(box: HTMLElement, labels: string[]): uPlot.Options {
  const colour = (name?: string) => getComputedStyle(box).getPropertyValue(`--${name}`);
  const axis = {
    stroke: colour("muted"),
    font: "11px system-ui, sans-serif",
    ticks: { show: false },
    grid: { stroke: colour("line"), width: 1 },
  };
  // Without a pointer on the chart, the legend has the newest values.
  const legend =
    (format: (value: number) => string): uPlot.Series.Value =>
    (plot, _value, series, at) => {
      const values = plot.data[series] ?? [];
      const value = values[at ?? values.length - 1];
      return value == null ? "–" : format(value);
    };
  return {
    width: box.clientWidth,
    height: HEIGHT,
    ms: 1,
    cursor: { y: false, drag: { x: false } },
    scales: { y: { range: (_plot, _min, max) => [0, max * 1.15 || 1] } },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        grid: { show: false },
        values: (_plot, ticks) => ticks.map((ms) => time(ms).slice(-8)),
      },
      { ...axis, size: 42, values: (_plot, ticks) => ticks.map(compact.format) },
    ],
    series: [
      { label: "At", value: legend(time) },
      ...labels.map((label, at) => ({
        label,
        width: 1.5,
        points: { show: true, size: 2 },
        stroke: colour(["accent", "second", "bad", "warn"][at]),
        dash: [[], [8, 3], [2, 3], [8, 3, 2, 3]][at],
        value: legend(number),
      })),
    ],
  };
}

/** Up to four lines over time, by their labels. */
export function Chart({ times, lines }: { times: number[]; lines: Record<string, (number | null)[]> }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const data: uPlot.AlignedData = [times, ...Object.values(lines)];
  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const made = (plot.current = new uPlot(optionsFor(element, Object.keys(lines)), data, element));
    const observer = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [useStore(theme)]);
  useEffect(() => plot.current?.setData(data), [times]);
  const summary = Object.entries(lines).map(
    ([label, values]) =>
      `${label}: now ${number(values.at(-1) ?? 0)}, at most ${number(Math.max(...values.map(Number)))}`,
  );
  return <div ref={box} class="chart" role="img" aria-label={summary.join(". ")} />;
}
