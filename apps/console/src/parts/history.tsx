// A card with charts of one time series, a choice of the time range, and the same values as a table.
import { change, linkWith, useQuery } from "../data/address";
import type { Link, Schema } from "../data/api";
import { useLive } from "../data/live";
import { Chart, units, type Unit } from "./chart";
import { Card, Choice, Empty, Notice, When } from "./layout";
import { Save, Table, type Column } from "./table";
import { msOf, None, Time } from "./text";

interface Point {
  at: string;
  whole: boolean;
}

interface Series<P> {
  items: P[];
  step_s: number;
  kept?: boolean;
}

export interface ChartSpec<P> {
  title: string;
  unit: Unit;
  /** By label. */
  lines: Record<string, (point: P) => number | null>;
}

const chartOf = <P,>(title: string, unit: Unit, lines: ChartSpec<P>["lines"]): ChartSpec<P> => ({ title, unit, lines });
type BacklogPoint = Schema["SeriesPoint"];
type NodePoint = Schema["NodePoint"];

export const charts = {
  rates: chartOf<BacklogPoint | NodePoint>("Message rates", units.rate, {
    Published: (point) => point.in_per_s,
    Acked: (point) => point.out_per_s,
  }),
  lag: chartOf<BacklogPoint | NodePoint>("Lag", units.count, { Lag: (point) => point.ready }),
  oldest: chartOf<BacklogPoint>("Age of the oldest message", units.seconds, { Oldest: (point) => point.oldest_s }),
  dead: chartOf<BacklogPoint>("Dead letters", units.count, { "Dead letters": (point) => point.dead }),
  latency: chartOf<NodePoint>("Confirm latency", units.milliseconds, { p99: (point) => point.confirm_p99_ms }),
  cpu: chartOf<NodePoint>("CPU, of one core", units.percent, { CPU: (point) => point.cpu_percent }),
  memory: chartOf<NodePoint>("Memory", units.bytes, { Memory: (point) => point.memory_bytes }),
  connections: chartOf<NodePoint>("Connections", units.count, { Connections: (point) => point.connections }),
  disk: chartOf<NodePoint>("Free disk space", units.bytes, { "Free disk": (point) => point.disk_free_bytes }),
};

const minutesOf: Record<string, number> = { "10m": 10, "1h": 60, "6h": 360, "24h": 1440, "48h": 2880 };
/** A node that has just started has no history, so its charts begin with at least this many steps. */
const stepsMin = 6;

function Charts<P extends Point>(props: { series: Series<P>; specs: ChartSpec<P>[]; minutes: number }) {
  const { items, step_s } = props.series;
  const step = step_s * 1000;
  // No line crosses a time without values.
  const points = items.flatMap((point, at) => {
    const ms = msOf(point.at);
    const follows = ms - msOf(items[at - 1]?.at ?? ms) < 2 * step;
    return [...(follows ? [] : [{ ms: ms - step, point: undefined }]), { ms, point }];
  });
  const times = points.map((each) => each.ms);
  const to = times[times.length - 1] ?? 0;
  const from = Math.max(to - props.minutes * 60_000, Math.min(times[0] ?? 0, to - stepsMin * step));
  const partial = points
    .filter(({ point }) => point?.whole === false)
    .map(({ ms }): [number, number] => [ms - step / 2, ms + step / 2]);
  return (
    <div class="columns charts">
      {props.specs.map(({ title, unit, lines }) => (
        <Chart
          key={title}
          {...{ title, unit, times, partial }}
          range={[from, to]}
          lines={Object.entries(lines).map(([label, valueOf]) => ({
            label,
            values: points.map(({ point }) => (point ? valueOf(point) : null)),
          }))}
        />
      ))}
    </div>
  );
}

const columnsOf = <P extends Point>(specs: ChartSpec<P>[]): Column<P>[] => [
  {
    title: "Time",
    cell: (point) => (
      <>
        <Time at={point.at} /> {!point.whole && <span class="badge">partial</span>}
      </>
    ),
  },
  ...specs.flatMap(({ unit, lines }) =>
    Object.entries(lines).map(([title, valueOf]): Column<P> => {
      const cell = (value: number | null) => (value === null ? <None /> : unit.text(value));
      return { title, look: "number", cell: (point) => cell(valueOf(point)) };
    }),
  ),
];

interface Props<P> {
  /** For the name of the CSV file. */
  name: string;
  link: (given: { duration: string; format?: "csv" }) => Link<Series<P>>;
  specs: ChartSpec<P>[];
}

export function History<P extends Point>({ name, link, specs }: Props<P>) {
  const query = useQuery();
  // Links from 0.1.0 say `span`.
  const duration = Object.keys(minutesOf).find((each) => each === (query.range ?? query.span)) ?? "1h";
  const ranges = Object.keys(minutesOf).map((range) => [range, linkWith({ range, span: null })] as const);
  return (
    <Card title="History" aside={<Choice label="Time range" of={ranges} chosen={duration} />}>
      <When known={useLive(link({ duration }))}>
        {(series) => (
          <>
            {series.kept === false && <Notice>A node has no room for this history: raise http.series-bytes.</Notice>}
            {series.items.length === 0 ? (
              <Empty>There is no data yet. A point is added every {series.step_s} s.</Empty>
            ) : (
              <Charts series={series} specs={specs} minutes={minutesOf[duration] ?? 0} />
            )}
            {series.items.some((point) => !point.whole) && (
              <p class="quiet">In shaded periods the data of a node is incomplete, for example after its restart.</p>
            )}
            <details
              open={Boolean(query.table)}
              onToggle={(event) => change({ table: event.currentTarget.open || null })}
            >
              <summary>Show as a table</summary>
              {query.table && (
                <div class="stack">
                  <p class="row end">
                    <Save link={link({ duration, format: "csv" })} name={`${name}-history.csv`} />
                  </p>
                  <Table caption="History" columns={columnsOf(specs)} rows={[...series.items].reverse()} />
                </div>
              )}
            </details>
          </>
        )}
      </When>
    </Card>
  );
}
