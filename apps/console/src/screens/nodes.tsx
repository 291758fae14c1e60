// Can I restart this one?
import { at, send, session, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { whyNot } from "../data/rights";
import { AsOf, consoleOf, diskWords, Missing, NodeState } from "../parts/figures";
import { Action } from "../parts/forms";
import { JobCard, showJob } from "../parts/job";
import { Bar, Card, Facts, Screen, When } from "../parts/layout";
import { Foreign, Size, State, Time } from "../parts/text";
import { counted } from "../text/units";

function Stopping({ row }: { row: Schema["NodeRow"] }) {
  if (row.state === "away") return null;
  if (row.can_stop)
    return (
      <p class="large">
        <State tone="good">It may be stopped</State>
      </p>
    );
  return (
    <div>
      <p class="large">
        <State tone="warning">Do not stop it now</State>
      </p>
      <details>
        <summary>Why not</summary>
        <Foreign text={row.can_stop_says.trim()} lines />
      </details>
    </div>
  );
}

function Node({ row }: { row: Schema["NodeRow"] }) {
  const { node, disk } = row;
  const drain = () => send("post", "/v1/nodes/{node}/drain", { node }, {}).then(showJob);
  return (
    <Card
      title={`Node ${node}`}
      aside={
        <>
          <AsOf row={row} /> <NodeState row={row} />
        </>
      }
    >
      <Stopping row={row} />
      <Facts
        of={{
          Keeps: `${counted(row.replicas, "replica")}, leads ${row.leaders}`,
          Disk: (
            <>
              {diskWords(row)}
              {disk && (
                <>
                  ; <Size bytes={disk.free_bytes} /> free{" "}
                  <Bar parts={[disk.bytes - disk.free_bytes, disk.free_bytes]} />
                </>
              )}
            </>
          ),
          Started: <Time at={row.started} age />,
          Version: row.version,
          Rack: row.rack && <Foreign text={row.rack} />,
          Clients: row.clients && <Foreign text={row.clients} />,
          Console:
            node === session.value?.node
              ? "this one"
              : consoleOf(row) && <a href={`${consoleOf(row)}/nodes`}>{row.http_address}</a>,
        }}
      />
      {session.value?.clustered && (
        <div class="row">
          <Action label="Drain" title={`Drain node ${node}`} verb="Drain" whyNot={whyNot("administer")} run={drain}>
            <p>Its replicas move to the other nodes, so that it can leave for good. A restart needs no drain.</p>
          </Action>
        </div>
      )}
    </Card>
  );
}

export function Nodes() {
  const known = useLive(at("/v1/nodes", { limit: 1000 }));
  const rebalance = session.value?.clustered && (
    <Action
      label="Rebalance"
      title="Rebalance the cluster"
      verb="Rebalance"
      whyNot={whyNot("administer")}
      run={() => send("post", "/v1/rebalance", {}, {}).then(showJob)}
    >
      <p>Leaders and replicas are spread evenly over the nodes. Each replica that moves is copied.</p>
    </Action>
  );
  return (
    <Screen title="Nodes" actions={rebalance}>
      <Missing of={known.data} />
      <JobCard belongs={(job) => job.kind === "drain" || job.kind === "rebalance"} />
      <When known={known}>
        {({ items }) => (
          <div class="columns">
            {items.map((row) => (
              <Node key={row.node} row={row} />
            ))}
          </div>
        )}
      </When>
    </Screen>
  );
}
