// Is anything wrong, and where do I begin?
import { linkTo } from "../data/address";
import { at, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { lacks } from "../data/rights";
import { Spark } from "../parts/chart";
import { MissingAtGateways } from "../parts/edges";
import {
  BooksVerdicts,
  diskWords,
  GroupTable,
  Level,
  Missing,
  NotKnown,
  NodeState,
  NoTopics,
  Said,
  SubjectLink,
} from "../parts/figures";
import { Card, Empty, Screen, When } from "../parts/layout";
import { State, Time } from "../parts/text";
import { counted, rate, span } from "../text/units";
import { NoAlarms } from "./alarms";

interface Props {
  all: Schema["Overview"];
}

function Needs({ all: { alarms, offline, missing } }: Props) {
  const count = alarms ? alarms.critical + alarms.warning + alarms.notice : 0;
  return (
    <Card
      title="Needs somebody"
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
                <Said text={alarm.detail} /> <SubjectLink alarm={alarm} />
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

function Flow({ all }: Props) {
  const line = (words: string, figure: string, name: "in_per_s" | "out_per_s" | "confirm_p99_ms") => (
    <div class="flow">
      <p>
        <span class="quiet">{words}</span>
        <br />
        <span class="large">{figure}</span>
      </p>
      <Spark values={(all.flow ?? []).map((point) => point[name] ?? 0)} />
    </div>
  );
  return (
    <Card title="Now" aside={all.flow && <span class="quiet">and the last 5 min</span>}>
      {line("confirmed", `${rate(all.in_per_s)}/s`, "in_per_s")}
      {line("acknowledged", `${rate(all.out_per_s)}/s`, "out_per_s")}
      {line("confirm, p99", all.confirm_p99_ms === null ? "–" : `≤ ${span(all.confirm_p99_ms)}`, "confirm_p99_ms")}
    </Card>
  );
}

function Whole({ all }: Props) {
  return (
    <>
      <Missing of={all} />
      {all.topics === 0 && (
        <Card title="Begin here">
          <NoTopics />
        </Card>
      )}
      <Needs all={all} />
      <div class="columns">
        <Card title="Books" aside={<a href={linkTo("books")}>The equations ›</a>}>
          <MissingAtGateways edges={all.edges} />
          <BooksVerdicts sum={all.books} />
          <p class="quiet">
            {counted(all.topics, "topic")}, {counted(all.groups, "group")},{" "}
            <a href={linkTo("deadLetters")}>{counted(all.dead_letters, "dead letter")}</a>
          </p>
        </Card>
        <Flow all={all} />
        {all.nodes && (
          <Card title="Nodes" aside={<a href={linkTo("nodes")}>May one be stopped ›</a>}>
            <ul class="list">
              {all.nodes.map((row) => (
                <li>
                  <span>node {row.node}</span> <NodeState row={row} />
                  {!row.stale && <span class="quiet apart">disk {diskWords(row)}</span>}
                </li>
              ))}
            </ul>
          </Card>
        )}
      </div>
      <Card title="Falling behind" aside={<a href={linkTo("groups")}>All groups ›</a>}>
        <GroupTable
          rows={all.behind}
          empty={all.missing.length > 0 ? <NotKnown /> : <Empty>No message waits for a group.</Empty>}
        />
      </Card>
    </>
  );
}

export const Overview = () => (
  <Screen title="Overview">
    <When known={useLive(at("/v1/overview", {}))}>{(all) => <Whole all={all} />}</When>
  </Screen>
);
