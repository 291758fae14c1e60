// One of Kafka's groups in one topic: its state, its members, and how far each partition is committed.
import type { Schema } from "../data/api";
import { Card, Empty } from "../parts/layout";
import { Table, type Column } from "../parts/table";
import { Count, Foreign, None, State, type Tone } from "../parts/text";
import { number } from "../text/units";

type KafkaGroup = Schema["KafkaGroup"];
type Member = KafkaGroup["members"][number];

const tones: Record<KafkaGroup["state"], Tone> = {
  Stable: "good",
  Empty: "warning",
  PreparingRebalance: "warning",
  CompletingRebalance: "warning",
  Unknown: "bad",
};

export const GroupState = ({ of: { state } }: { of: KafkaGroup }) => <State tone={tones[state]}>{state}</State>;

const Offset = ({ at }: { at: number | null }) => (at === null ? <None /> : <>{number(at)}</>);

export function KafkaPartitions({ group }: { group: KafkaGroup }) {
  const columns: Column<KafkaGroup["partitions"][number]>[] = [
    { title: "Partition", cell: (row) => row.partition },
    { title: "Committed offset", look: "number", cell: (row) => <Offset at={row.committed} /> },
    { title: "End offset", look: "number", cell: (row) => <Offset at={row.end} /> },
    { title: "Lag", look: "number", cell: (row) => (row.lag === null ? <None>unknown</None> : <Count of={row.lag} />) },
    { title: "Member", look: "wide", cell: (row) => (row.member ? <Foreign text={row.member} most={80} /> : <None />) },
  ];
  return (
    <Card title="Partitions">
      <Table caption="The group in each partition" columns={columns} rows={group.partitions} />
    </Card>
  );
}

export function KafkaMembers({ group: { members, state } }: { group: KafkaGroup }) {
  const host: Column<Member> = { title: "Host", cell: (row) => row.address ?? <None /> };
  const columns: Column<Member>[] = [
    { title: "Member", cell: (row) => <Foreign text={row.member} most={80} /> },
    { title: "Client id", cell: (row) => <Foreign text={row.client_id} most={80} /> },
    ...(members.some((each) => each.address !== null) ? [host] : []),
    { title: "Partitions", cell: (row) => row.partitions.join(", ") || <None>none</None> },
  ];
  return (
    <Card title="Members">
      <Table
        caption="Members"
        columns={columns}
        rows={members}
        keyOf={(row) => row.member}
        empty={
          <Empty>{state === "Unknown" ? "The group’s coordinator does not respond." : "There is no member."}</Empty>
        }
      />
    </Card>
  );
}
