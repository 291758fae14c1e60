// The backups and standbys that have reported to the cluster, and how far each has come.
import { at, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { Card, Empty, When } from "../parts/layout";
import { Table, type Column } from "../parts/table";
import { Foreign, None, State, Time } from "../parts/text";
import { span } from "../text/units";

type Row = Schema["Backup"];

function BackupState({ row }: { row: Row }) {
  if (row.late) return <State tone="warning">late</State>;
  return row.reached ? <State tone="good">up to date</State> : <State tone="plain">copying</State>;
}

const columns: Column<Row>[] = [
  { title: "Name", cell: (row) => <Foreign text={row.name} /> },
  { title: "Kind", cell: (row) => row.kind },
  { title: "State", cell: (row) => <BackupState row={row} /> },
  { title: "Complete up to", cell: (row) => <Time at={row.reached} age /> },
  { title: "Lag", look: "number", cell: (row) => (row.lag_ms === null ? <None /> : span(row.lag_ms)) },
  { title: "Location", cell: (row) => <Foreign text={row.location} most={60} /> },
];

export function Backups() {
  const known = useAsked(at("/v1/backups", {}), { againMs: () => 10_000 });
  return (
    <Card title="Backups and standbys">
      <When known={known}>
        {({ items }) =>
          items.length > 0 ? (
            <Table caption="Backups and standbys" columns={columns} rows={items} keyOf={(row) => row.name} />
          ) : (
            <Empty>No backup or standby has reported to this cluster.</Empty>
          )
        }
      </When>
    </Card>
  );
}
