// Figures over time. uPlot is fetched with the first chart.
import { useEffect, useRef, useState } from "preact/hooks";
import type uPlot from "uplot";
import { useCell } from "../data/cell";
import { theme, zone } from "../data/choices";
import { clock, type Zone } from "../text/units";

export interface Line {
  label: string;
  /** One for each time; null is a gap. */
  values: (number | null)[];
}

interface Props {
  title: string;
  /** In milliseconds. */
  times: number[];
  lines: Line[];
  words: (value: number) => string;
}

const height = 180;

/** The value under the pointer, or else the newest. */
const legend = (words: (value: number) => string) => (plot: uPlot, _value: number, line: number, at: number | null) => {
  const value = plot.data[line]?.[at ?? plot.data[0].length - 1];
  return value == null ? "–" : words(value);
};

function optionsFor(place: HTMLElement, { lines, words }: Props, chosen: Zone): uPlot.Options {
  const colour = (name: string) => () => getComputedStyle(place).getPropertyValue(`--${name}`).trim();
  const axis = { stroke: colour("quiet"), ticks: { show: false }, grid: { stroke: colour("line"), width: 1 } };
  const timeOf = (ms: number, step: number) => clock(ms, chosen).slice(11, step < 60_000 ? 19 : 16);
  return {
    width: place.clientWidth,
    height,
    ms: 1,
    padding: [10, 30, 0, 0],
    cursor: { y: false, drag: { x: false } },
    scales: { y: { range: (_plot, _least, most) => [0, Math.max(most * 1.1, 4)] } },
    axes: [
      {
        ...axis,
        size: 28,
        space: 80,
        grid: { show: false },
        values: (_plot, all, _axis, _space, step) => all.map((ms) => timeOf(ms, step)),
      },
      { ...axis, size: 80, values: (_plot, all) => all.map(words) },
    ],
    series: [
      { label: "at", value: legend((ms) => clock(ms, chosen).slice(11, 19)) },
      ...lines.map(({ label }, at): uPlot.Series => ({
        label,
        width: 2,
        stroke: colour(at === 0 ? "accent" : "good"),
        dash: at === 0 ? undefined : [6, 4],
        fill: lines.length === 1 ? colour("accent-ground") : undefined,
        value: legend(words),
      })),
    ],
  };
}

/** For the eye alone: a table with the same figures has to stand near it. */
export function Chart(props: Props) {
  const place = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const chosen = useCell(zone);
  useEffect(() => {
    const element = place.current;
    if (!element) return;
    const made = import("uplot").then(({ default: Plot }) => {
      const drawn = new Plot(optionsFor(element, props, chosen), [[], ...props.lines.map(() => [])], element);
      const sizes = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
      sizes.observe(element);
      setPlot(drawn);
      return () => (sizes.disconnect(), drawn.destroy());
    });
    // The file is gone after an upgrade of the node.
    const ended = made.catch(() => void (element.textContent = "The chart could not be loaded: reload the page."));
    return () => void ended.then((end) => end?.());
  }, [chosen, useCell(theme)]);
  useEffect(() => plot?.setData([props.times, ...props.lines.map((line) => line.values)]));
  return (
    <div>
      <h3>{props.title}</h3>
      <div class="chart" ref={place} aria-hidden="true" />
    </div>
  );
}

/** The shape of the last minutes, beside the present figure. */
export function Spark({ values }: { values: number[] }) {
  const most = Math.max(...values) || 1;
  const points = values.map((value, at) => `${at},${1 - value / most}`);
  return (
    <svg
      class="spark"
      viewBox={`0 0 ${Math.max(values.length - 1, 1)} 1`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {points.length > 1 && <path d={`M${points.join("L")}`} />}
    </svg>
  );
}
