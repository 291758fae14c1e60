// The nodes: what each one uses, and whether it is safe to restart.
import { linkTo, type Names } from "../data/address";
import { at, send, session, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { lacks, whyNot } from "../data/rights";
import { AsOf, consoleOf, diskWords, Missing, NodeState } from "../parts/figures";
import { Action, SelectField, type Entered } from "../parts/forms";
import { charts, History } from "../parts/history";
import { JobCard, showJob } from "../parts/job";
import { Bar, Card, Empty, Facts, Notice, Screen, When } from "../parts/layout";
import type { Column } from "../parts/table";
import { Count, Foreign, None, Size, Time } from "../parts/text";
import { Backups } from "./backups";
import { NodeConnections } from "./clients";
import { connectionsOf, cpuOf, memoryOf, NodeTable, Restart } from "./node_table";

type Row = Schema["NodeRow"];

const useNodes = () => useLive(at("/v1/nodes", { limit: 1000 }));

const placementColumns: Column<Row>[] = [
  { title: "Leaders", look: "number", cell: (row) => <Count of={row.leaders} /> },
  { title: "Replicas", look: "number", cell: (row) => <Count of={row.replicas} /> },
  { title: "Version", look: "number", cell: (row) => row.version ?? <None /> },
];

function UnfinishedUpgrade({ rows }: { rows: Row[] }) {
  if (!rows.some((row) => row.awaits_finalize)) return null;
  const target = Math.max(...rows.map((row) => row.cluster_version_max));
  const older = rows.filter((row) => row.cluster_version && row.cluster_version_max < target).map((row) => row.node);
  const finalize = ({ confirm, deletions }: Entered) =>
    send("post", "/v1/cluster/finalize", {}, { confirm, allow_deletions: Boolean(deletions) }).then(showJob);
  const notYet = older.length > 0 ? "Upgrade every node first." : whyNot("administer");
  return (
    <>
      <Notice>
        The upgrade is not finalized, so the new features are off.
        {older.length > 0 && ` These nodes still run the previous release: ${older.join(", ")}.`}
      </Notice>
      <div class="row">
        <Action
          label="Dry run"
          title="Check the upgrade"
          verb="Check"
          whyNot={notYet}
          run={() => send("post", "/v1/cluster/finalize", {}, { dry_run: true }).then(showJob)}
        >
          <p>
            Every replica is audited, and the queues whose AMQP policies will change are listed. Nothing is changed.
          </p>
        </Action>
        <Action
          label="Finalize"
          title="Finalize the upgrade"
          verb="Finalize"
          confirm="finalize"
          whyNot={notYet}
          run={finalize}
        >
          <p>Every replica is audited first. Afterwards, no node can go back to the previous release.</p>
          <label>
            <input type="checkbox" name="deletions" /> Allow deletions: go on if a queue can delete more messages under
            its new policy
          </label>
        </Action>
      </div>
    </>
  );
}

export function Nodes() {
  const known = useNodes();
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
      <UnfinishedUpgrade rows={known.data?.items ?? []} />
      <JobCard belongs={(job) => ["drain", "rebalance", "finalize"].includes(job.kind)} />
      <div class="card">
        <When known={known}>{({ items }) => <NodeTable rows={items} more={placementColumns} />}</When>
      </div>
      {!lacks("oversee") && <Backups />}
    </Screen>
  );
}

function Details({ row }: { row: Row }) {
  const { node, disk } = row;
  const origin = consoleOf(row);
  return (
    <Card title="Details">
      <Facts
        of={{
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
          "Cluster version": !!row.cluster_version && row.cluster_version,
          Rack: row.rack && <Foreign text={row.rack} />,
          "Client address": row.clients && <Foreign text={row.clients} />,
          Console:
            node === session.value?.node ? "this one" : origin && <a href={`${origin}/nodes`}>{row.http_address}</a>,
        }}
      />
    </Card>
  );
}

const nodeCharts = [charts.cpu, charts.memory, charts.connections, charts.rates, charts.latency, charts.disk];

function Whole({ row }: { row: Row }) {
  const { node } = row;
  return (
    <>
      <Facts
        look="figures"
        of={{
          CPU: cpuOf(row),
          Memory: memoryOf(row),
          Connections: connectionsOf(row),
          Leaders: <Count of={row.leaders} />,
          Replicas: <Count of={row.replicas} />,
        }}
      />
      <div class="columns">
        <Card title="State" aside={<AsOf row={row} />}>
          <p class="large">
            <NodeState row={row} />
          </p>
          {row.state !== "away" && (
            <p class="large">
              <Restart row={row} />
            </p>
          )}
          {row.state !== "away" && <Foreign text={row.can_stop_says.trim()} lines />}
        </Card>
        <Details row={row} />
      </div>
      <History<Schema["NodePoint"]>
        name={`node-${node}`}
        link={(given) => at("/v1/nodes/{node}/series", { node, ...given })}
        specs={nodeCharts}
      />
      {!lacks("administer") && <NodeConnections node={node} />}
    </>
  );
}

const FewerReplicas = () => (
  <SelectField label="Fewer replicas: go on if no other node can take one" name="fewer_replicas" of={["", "on"]} />
);

export function Node({ node }: Names) {
  const known = useNodes();
  const row = known.data?.items.find((each) => each.node === node);
  const drain = ({ fewer_replicas }: Entered) =>
    send("post", "/v1/nodes/{node}/drain", { node }, { fewer_replicas: Boolean(fewer_replicas) }).then(showJob);
  const remove = ({ fewer_replicas }: Entered) =>
    send("post", "/v1/nodes/{node}/remove", { node }, { fewer_replicas: Boolean(fewer_replicas) }).then(showJob);
  const activate = () => send("post", "/v1/nodes/{node}/activate", { node });
  const denied = whyNot("administer");
  const actions = session.value?.clustered && row && (
    <>
      <Action label="Drain" title={`Drain node ${node}`} verb="Drain" whyNot={denied} run={drain}>
        <p>Its replicas move to the other nodes, so that it can be removed. A restart needs no drain.</p>
        <FewerReplicas />
      </Action>
      {row.membership !== "removed" && (
        <Action label="Remove" title={`Remove node ${node}`} verb="Remove" whyNot={denied} run={remove}>
          <p>Its replicas move to the other nodes. Then the cluster forgets it, and you can shut it down.</p>
          <FewerReplicas />
        </Action>
      )}
      {(row.membership === "draining" || row.membership === "removed") && (
        <Action label="Activate" title={`Activate node ${node}`} verb="Activate" whyNot={denied} run={activate}>
          <p>It can get replicas again. A rebalance gives it its share.</p>
        </Action>
      )}
    </>
  );
  return (
    <Screen title={`Node ${node}`} within={[["Nodes", linkTo("nodes")]]} actions={actions}>
      <Missing of={known.data} />
      <JobCard belongs={(job) => job.kind === "drain"} />
      <When known={known}>{() => (row ? <Whole row={row} /> : <Empty>There is no such node.</Empty>)}</When>
    </Screen>
  );
}
