// The table of nodes, apart from their screens, because the overview shows it too.
import { linkTo } from "../data/address";
import type { Schema } from "../data/api";
import { AsOf, diskWords, isStale, NodeLink, NodeState } from "../parts/figures";
import { Table, type Column } from "../parts/table";
import { Count, None, Size, State } from "../parts/text";
import { number } from "../text/units";

type Row = Schema["NodeRow"];

export const cpuOf = ({ usage }: Row) => (usage ? `${number(usage.cpu_percent)} %` : <None />);
export const memoryOf = ({ usage }: Row) => (usage ? <Size bytes={usage.memory_bytes} /> : <None />);
export const connectionsOf = ({ usage }: Row) => <Count of={usage?.connections} />;

export function Restart({ row }: { row: Row }) {
  if (row.state === "away") return <None />;
  if (row.can_stop) return <State tone="good">safe to restart</State>;
  return (
    <a href={linkTo("node", { node: row.node })} title={row.can_stop_says.split("\n")[0]}>
      <State tone="warning">not safe to restart</State>
    </a>
  );
}

const columns: Column<Row>[] = [
  {
    title: "Node",
    cell: (row) => (
      <>
        <NodeLink node={row.node} /> <AsOf row={row} />
      </>
    ),
  },
  { title: "State", cell: (row) => <NodeState row={row} /> },
  { title: "Restart", cell: (row) => <Restart row={row} /> },
  { title: "CPU", look: "number", cell: cpuOf },
  { title: "Memory", look: "number", cell: memoryOf },
  { title: "Connections", look: "number", cell: connectionsOf },
  { title: "Disk", look: "number", cell: diskWords },
];

export const NodeTable = ({ rows, more = [] }: { rows: Row[]; more?: Column<Row>[] }) => (
  <Table caption="Nodes" columns={[...columns, ...more]} rows={rows} keyOf={(row) => row.node} isStale={isStale} />
);
