// A chart of values over time. uPlot is fetched with the first chart.
import { useEffect, useRef, useState } from "preact/hooks";
import type uPlot from "uplot";
import { useCell } from "../data/cell";
import { theme, zone } from "../data/choices";
import { clock, number, rate, size, span, type Zone } from "../text/units";

export interface Unit {
  text: (value: number) => string;
  /** The distances between ticks that may be chosen, ascending. */
  steps: number[];
}

const decimal = (from: number) =>
  Array.from({ length: 13 }, (_, power) => [1, 2, 5].map((each) => each * 10 ** (power + from))).flat();
const secondSteps = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200];

export const units = {
  count: { text: number, steps: decimal(0) },
  rate: { text: (value) => `${rate(value)}/s`, steps: decimal(0) },
  percent: { text: (value) => `${number(value)} %`, steps: decimal(0) },
  bytes: { text: size, steps: Array.from({ length: 50 }, (_, power) => 2 ** power) },
  milliseconds: { text: span, steps: decimal(0) },
  seconds: {
    text: (value) => (value ? span(value * 1000) : "0 s"),
    steps: [...secondSteps, ...decimal(0).map((days) => days * 86400)],
  },
} satisfies Record<string, Unit>;

interface Props {
  title: string;
  unit: Unit;
  /** In milliseconds, like `range` and `partial`. */
  times: number[];
  /** A value for each time; null is a gap. */
  lines: { label: string; values: (number | null)[] }[];
  range: [from: number, to: number];
  /** The periods to shade, because their values are incomplete. */
  partial: [from: number, to: number][];
}

const height = 170;
const minute = 60_000;
const timeSteps = [0.25, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440].map((minutes) => minutes * minute);

/** The value under the pointer, or else the newest. */
const legend = (text: Unit["text"]) => (plot: uPlot, _value: number, line: number, at: number | null) => {
  const value = plot.data[line]?.[at ?? plot.data[0].length - 1];
  return value == null ? "–" : text(value);
};

/** The values between two gaps, which no line would show. */
function isolated(plot: uPlot, line: number): number[] {
  const values = Array.from<number | null | undefined>(plot.data[line] ?? []);
  return values.flatMap((value, at) => (value != null && values[at - 1] == null && values[at + 1] == null ? [at] : []));
}

function timeAxis(chosen: Zone): uPlot.Axis {
  const label = (ms: number, step: number) => {
    const text = clock(ms, chosen);
    if (step < minute) return text.slice(11, 19);
    return text.includes(" 00:00") ? text.slice(5, 10) : text.slice(11, 16);
  };
  return {
    size: 28,
    space: 70,
    incrs: timeSteps,
    // At round times of the chosen zone, which need not be the browser's.
    splits: (_plot, _axis, from, to, step) => {
      const shift = chosen === "UTC" ? 0 : new Date(to).getTimezoneOffset() * minute;
      const first = Math.ceil((from - shift) / step) * step + shift;
      return Array.from({ length: Math.floor((to - first) / step) + 1 }, (_, at) => first + at * step);
    },
    values: (_plot, all, _axis, _space, step) => all.map((ms) => label(ms, step)),
  };
}

function optionsFor(place: HTMLElement, latest: { current: Props }, chosen: Zone): uPlot.Options {
  const { lines, unit } = latest.current;
  const colour = (name: string) => () => getComputedStyle(place).getPropertyValue(`--${name}`).trim();
  const axis = { stroke: colour("quiet"), ticks: { show: false }, grid: { stroke: colour("line"), width: 1 } };
  const shade = (plot: uPlot) => {
    const { ctx, bbox } = plot;
    const x = (ms: number) =>
      Math.round(Math.min(Math.max(plot.valToPos(ms, "x", true), bbox.left), bbox.left + bbox.width));
    ctx.save();
    ctx.fillStyle = colour("warning-ground")();
    for (const [from, to] of latest.current.partial) ctx.fillRect(x(from), bbox.top, x(to) - x(from), bbox.height);
    ctx.restore();
  };
  return {
    width: place.clientWidth,
    height,
    ms: 1,
    padding: [10, 26, 0, 0],
    cursor: { y: false, drag: { x: false } },
    hooks: { drawClear: [shade] },
    scales: {
      x: { range: () => latest.current.range },
      y: { range: (_plot, _least, most) => [0, Math.max(most * 1.15, 4)] },
    },
    axes: [
      { ...axis, ...timeAxis(chosen) },
      { ...axis, size: 76, space: 26, incrs: unit.steps, values: (_plot, all) => all.map(unit.text) },
    ],
    series: [
      { label: "at", value: legend((ms) => clock(ms, chosen).slice(11, 19)) },
      ...lines.map(({ label }, at): uPlot.Series => ({
        label,
        width: 2,
        stroke: colour(at === 0 ? "accent" : "good"),
        dash: at === 0 ? undefined : [6, 4],
        points: { show: false, filter: isolated, size: 5 },
        value: legend(unit.text),
      })),
    ],
  };
}

/** Hidden from screen readers: a table with the same values has to be near it. */
export function Chart(props: Props) {
  const place = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [plot, setPlot] = useState<uPlot>();
  const chosen = useCell(zone);
  const data = (): uPlot.AlignedData => [latest.current.times, ...latest.current.lines.map((line) => line.values)];
  useEffect(() => {
    const element = place.current;
    if (!element) return;
    const made = import("uplot").then(({ default: Plot }) => {
      const drawn = new Plot(optionsFor(element, latest, chosen), data(), element);
      const sizes = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
      sizes.observe(element);
      setPlot(drawn);
      return () => (sizes.disconnect(), drawn.destroy());
    });
    // The file is gone after an upgrade of the node.
    const ended = made.catch(() => void (element.textContent = "The chart could not be loaded: reload the page."));
    return () => void ended.then((end) => end?.());
  }, [chosen, useCell(theme)]);
  useEffect(() => plot?.setData(data()));
  return (
    <div>
      <h3>{props.title}</h3>
      <div class="chart" ref={place} aria-hidden="true" />
    </div>
  );
}
