// What stands on all nodes and what to do; and what happened at three o'clock.
import { useQuery } from "../data/address";
import { at, type Schema } from "../data/api";
import { useCell } from "../data/cell";
import { useLive } from "../data/live";
import { Advice, alarmText, isStale, Level, Missing, Reported, Said, SubjectLink } from "../parts/figures";
import { Card, Empty, Notice, Screen, When } from "../parts/layout";
import { Pages, Save, Table, type Column } from "../parts/table";
import { None, now, State, Time } from "../parts/text";
import { counted } from "../text/units";

type Alarm = Schema["AlarmRow"];

export function NoAlarms({ missing }: { missing: Schema["MissingNodes"] }) {
  const checked = useCell(now);
  return (
    <p>
      <span class="large">
        {missing.length > 0 ? (
          <State tone="warning">No alarms on the nodes that respond</State>
        ) : (
          <State tone="good">No active alarms</State>
        )}
      </span>{" "}
      <None>
        as of <Time at={checked} />
      </None>
    </p>
  );
}

/** One failure raises the same alarm for many partitions, so its advice stands once above them. */
function Standing({ alarms }: { alarms: Alarm[] }) {
  const kindOf = (each: Alarm) => `${each.level} ${each.alarm} ${each.advice}`;
  const firsts = alarms.filter((each, at) => alarms.findIndex((other) => kindOf(other) === kindOf(each)) === at);
  const line = (alarm: Alarm) => (
    <Reported by={`node ${alarm.node}`} text={alarmText(alarm)}>
      <SubjectLink alarm={alarm} />{" "}
      <None>
        · since <Time at={alarm.since} />
        {alarm.stale && "; the node is not responding now"}
      </None>
    </Reported>
  );
  return (
    <ul class="list">
      {firsts.map((first) => (
        <li>
          <span class="lead">
            <Level of={first.level} />
          </span>
          <div class="grows stack">
            <h3>{first.alarm}</h3>
            <p class="advice">
              <strong>What to do:</strong> <Advice text={first.advice} />
            </p>
            {alarms.filter((each) => kindOf(each) === kindOf(first)).map(line)}
          </div>
        </li>
      ))}
    </ul>
  );
}

const changeColumns: Column<Alarm>[] = [
  { title: "Time", cell: (row) => <Time at={row.at} age /> },
  { title: "Change", cell: (row) => (row.raised ? <Level of={row.level} /> : <State tone="good">resolved</State>) },
  { title: "Alarm", cell: (row) => row.alarm },
  { title: "Node", cell: (row) => row.node },
  { title: "Details", look: "wide", cell: (row) => <Said text={alarmText(row)} /> },
];

export function Alarms() {
  const standing = useLive(at("/v1/alarms", {}));
  const changes = useLive(at("/v1/alarms/changes", { after: useQuery().after }));
  return (
    <Screen title="Alarms">
      <Missing of={standing.data} />
      <Card title="Active alarms">
        <When known={standing}>
          {({ items, total, unlisted, missing }) => (
            <>
              {items.length === 0 ? <NoAlarms missing={missing} /> : <Standing alarms={items} />}
              {total + unlisted > items.length && (
                <Notice>
                  These are the most severe of {counted(total + unlisted, "alarm")}.{" "}
                  <a href={at("/v1/alarms", { format: "csv" })} download="alarms.csv">
                    Save the list
                  </a>
                  .
                </Notice>
              )}
            </>
          )}
        </When>
      </Card>
      <Card
        title="History"
        aside={<Save link={at("/v1/alarms/changes", { format: "csv" })} name="alarm-changes.csv" />}
      >
        <When known={changes}>
          {({ items, next }) => (
            <>
              <Table
                caption="Alarm history"
                columns={changeColumns}
                rows={items}
                isStale={isStale}
                empty={<Empty>No alarm has been raised since the nodes started.</Empty>}
              />
              <Pages next={next} words="Older" />
            </>
          )}
        </When>
      </Card>
    </Screen>
  );
}
