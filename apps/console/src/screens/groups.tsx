// The groups of all topics: those that fall behind, and those that hold dead letters.
import { useQuery } from "../data/address";
import { at, type Asking, type Schema } from "../data/api";
import { groupColumn, GroupTable, isStale, NoGroups } from "../parts/figures";
import { Empty, Screen } from "../parts/layout";
import { List } from "../parts/list";
import { Table, type Column } from "../parts/table";
import { Count, None, State } from "../parts/text";
import { rate } from "../text/units";

export function Groups() {
  const { topic, sort = "oldest" } = useQuery();
  const order = { topic, sort } as Asking<"/v1/groups", "get">;
  return (
    <Screen title={topic ? `Groups of ${topic}` : "Groups"}>
      <List noun="group" link={(given) => at("/v1/groups", { ...order, ...given })}>
        {({ items }) => <GroupTable rows={items} sorted={sort} empty={<NoGroups topic={topic} />} />}
      </List>
    </Screen>
  );
}

export const StillComing = ({ row }: { row: Schema["GroupRow"] }) =>
  row.dead_per_s > 0 ? (
    <State tone="warning">yes, {rate(row.dead_per_s)} per second</State>
  ) : (
    <None>{row.stale ? "unknown" : "no"}</None>
  );

const letterColumns: Column<Schema["GroupRow"]>[] = [
  groupColumn("letters"),
  { title: "Dead letters", look: "number", cell: (row) => <Count of={row.dead} /> },
  { title: "Still arriving", look: "number", cell: (row) => <StillComing row={row} /> },
];

export const NoLetters = () => (
  <Empty>There are no dead letters. A message becomes one when its group has used up its attempts.</Empty>
);

export const DeadLetters = () => (
  <Screen title="Dead letters">
    <List noun="group" link={(given) => at("/v1/dead-letters", given)}>
      {({ items }) => (
        <Table
          caption="Groups with dead letters"
          columns={letterColumns}
          rows={items}
          keyOf={(row) => `${row.topic}/${row.group}`}
          isStale={isStale}
          empty={<NoLetters />}
        />
      )}
    </List>
  </Screen>
);
