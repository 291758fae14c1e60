// Is anything wrong, and where do I begin?
import { linkTo, type ScreenName } from "../data/address";
import { at, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { lacks } from "../data/rights";
import { MissingAtGateways } from "../parts/edges";
import {
  alarmText,
  BooksVerdicts,
  GroupTable,
  Level,
  Missing,
  NotKnown,
  NoTopics,
  Rate,
  Said,
  SubjectLink,
} from "../parts/figures";
import { charts, History } from "../parts/history";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { None, State, Time } from "../parts/text";
import { counted, number, span, sum } from "../text/units";
import { NoAlarms } from "./alarms";
import { NodeTable } from "./node_table";

interface Props {
  all: Schema["Overview"];
}

function Alarms({ all: { alarms, offline, missing } }: Props) {
  const count = alarms ? alarms.critical + alarms.warning + alarms.notice : 0;
  return (
    <Card
      title="Active alarms"
      aside={count > 0 && <a href={linkTo("alarms")}>{counted(count, "alarm")}: what to do ›</a>}
    >
      {offline > 0 && (
        <p>
          <State tone="bad">
            <a href={linkTo("topics")}>{counted(offline, "partition has", "partitions have")} no leader</a>
          </State>
        </p>
      )}
      {!alarms && <Empty>Alarms are not shown: {lacks("oversee")}</Empty>}
      {alarms && count + offline === 0 && <NoAlarms missing={missing} />}
      {count > 0 && (
        <ul class="list">
          {alarms?.worst.map((alarm) => (
            <li>
              <span class="lead">
                <Level of={alarm.level} />
              </span>
              <span class="grows">
                <Said text={alarmText(alarm)} /> <SubjectLink alarm={alarm} />
              </span>
              <span class="quiet">
                since <Time at={alarm.since} />
              </span>
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}

function Totals({ all }: Props) {
  const connections = all.nodes && sum(all.nodes.map((row) => (row.stale ? 0 : (row.usage?.connections ?? 0))));
  const linked = (screen: ScreenName, count: number) => <a href={linkTo(screen)}>{number(count)}</a>;
  return (
    <Facts
      look="figures"
      of={{
        "Published/s": <Rate of={all.in_per_s} />,
        "Acked/s": <Rate of={all.out_per_s} />,
        "Confirm p99": all.confirm_p99_ms === null ? <None /> : `≤ ${span(all.confirm_p99_ms)}`,
        Topics: linked("topics", all.topics),
        Groups: linked("groups", all.groups),
        "Dead letters": linked("deadLetters", all.dead_letters),
        Connections: connections !== null && linked("connections", connections),
      }}
    />
  );
}

const clusterCharts = [charts.rates, charts.lag, charts.latency];

function Whole({ all }: Props) {
  return (
    <>
      <Missing of={all} />
      {all.topics === 0 && (
        <Card title="Get started">
          <NoTopics />
        </Card>
      )}
      <Alarms all={all} />
      <Totals all={all} />
      {all.nodes && (
        <History<Schema["NodePoint"]> name="cluster" link={(given) => at("/v1/series", given)} specs={clusterCharts} />
      )}
      <Card title="Lagging groups" aside={<a href={linkTo("groups")}>All groups ›</a>}>
        <GroupTable
          rows={all.behind}
          empty={all.missing.length > 0 ? <NotKnown /> : <Empty>No group has any lag.</Empty>}
        />
      </Card>
      {all.nodes && (
        <Card title="Nodes">
          <NodeTable rows={all.nodes} />
        </Card>
      )}
      <Card title="Audit" aside={<a href={linkTo("books")}>Details ›</a>}>
        <MissingAtGateways edges={all.edges} />
        <BooksVerdicts sum={all.books} />
      </Card>
    </>
  );
}

export const Overview = () => (
  <Screen title="Overview">
    <When known={useLive(at("/v1/overview", {}))}>{(all) => <Whole all={all} />}</When>
  </Screen>
);
