// Where is order 17? One message: its life, its receipt proved on each disk, and what is in it.
import { useMemo, useState } from "preact/hooks";
import { go, linkTo, linkToMessage, linkWith, useQuery, type Names } from "../data/address";
import { at, request, type Schema } from "../data/api";
import { useCell } from "../data/cell";
import { zone } from "../data/choices";
import { whyNot } from "../data/rights";
import { Bytes, bytesIn } from "../parts/bytes";
import { Said, useTopicCrumbs, transactionWords } from "../parts/figures";
import { Action, Button, useWork } from "../parts/forms";
import { Card, Choice, Empty, Facts, Notice, Screen, Trouble, When } from "../parts/layout";
import { Life, Proof, useTrace } from "../parts/life";
import { Save } from "../parts/table";
import { Command, Copy, Foreign, MessageLink, Size, Time } from "../parts/text";
import { hexDump, indented, isJson, textOf } from "../text/body";
import { command, escaped, toBase64 } from "../text/foreign";
import { clock, size } from "../text/units";
import { usePublishing } from "./publish";

type Content = Schema["BrowsedMessage"];
const nothing = new Uint8Array();
/** More than this makes a browser slow; it can be saved. */
const shownBytesMax = 1 << 20;

/** A command that publishes the same again. None where the command line has no way to say it. */
function asCommand(topic: string, message: Content, body: Uint8Array): string | undefined {
  const key = bytesIn(message, "key") ?? nothing;
  const pairs = (message.headers ?? []).map(
    (each) => [bytesIn(each, "name") ?? nothing, bytesIn(each, "value") ?? nothing] as const,
  );
  const equals = "=".charCodeAt(0);
  const headers = pairs.map(([name, value]) => Uint8Array.of(...name, equals, ...value));
  if (
    body.length > 4096 ||
    [key, ...headers].some((each) => each.includes(0)) ||
    pairs.some(([name]) => name.includes(equals))
  )
    return undefined;
  const word = (bytes: Uint8Array) => textOf(bytes) ?? bytes;
  const options = { key: key.length > 0 && word(key), header: headers.map(word) };
  if (body.length > 0 && !body.includes(0)) return command("publish", [topic], { ...options, body: word(body) });
  return `printf '${escaped(body)}' | ${command("publish", [topic], { ...options, whole: true })}`;
}

function BodyText({ bytes, cut }: { bytes: Uint8Array; cut: boolean }) {
  const wanted = useQuery().view;
  const [views, view, shown] = useMemo(() => {
    const text = textOf(bytes, { cut });
    const views = text === undefined ? ["hex"] : isJson(text) ? ["json", "text", "hex"] : ["text", "hex"];
    const view = views.find((each) => each === wanted) ?? views[0] ?? "hex";
    return [views, view, view === "hex" ? hexDump(bytes) : view === "json" ? indented(text ?? "") : (text ?? "")];
  }, [bytes, wanted]);
  return (
    <>
      <div class="row">
        <Choice label="View" of={views.map((each) => [each, linkWith({ view: each })])} chosen={view} />
      </div>
      <pre dir="ltr">
        <Foreign text={shown} lines />
      </pre>
    </>
  );
}

function Body({ place, message }: { place: Names; message: Content }) {
  const { topic, partition, offset } = place;
  const link = at("/v1/messages/{topic}/{partition}/{offset}/body", { topic, partition, offset });
  const fetchWhole = async () => new Uint8Array(await (await request(link)).arrayBuffer());
  const first = useMemo(() => bytesIn(message, "body") ?? nothing, [message.id]);
  const [whole, setWhole] = useState<Uint8Array>();
  const work = useWork();
  const cut = message.cut && !whole;
  const line = !message.cut && asCommand(topic, message, first);
  const publish = usePublishing();
  const again = async () => {
    const { key, key_base64, headers } = message;
    const copy = { key, key_base64, headers, body_base64: toBase64(message.cut ? await fetchWhole() : first) };
    go(linkToMessage(await publish(topic, copy)) ?? "");
  };
  const aside = (
    <>
      <Save link={link} name={`${topic}-${partition}-${offset}.bin`}>
        Save
      </Save>
      <Action
        label="Publish again"
        title="Publish it again"
        verb="Publish"
        whyNot={whyNot("publish", { topic })}
        run={again}
      >
        <p>A new message with the same key, headers and body is published to {topic}. Every group gets it.</p>
        {message.transaction && (
          <Notice>
            This message’s transaction is {transactionWords[message.transaction]}, but the new message is delivered in
            any case.
          </Notice>
        )}
      </Action>
    </>
  );
  return (
    <Card title="Body" aside={aside}>
      {first.length === 0 ? <Empty>The body is empty.</Empty> : <BodyText bytes={whole ?? first} cut={cut} />}
      {cut && (
        <div class="row">
          <span class="quiet">
            These are the first {size(first.length)} of {size(message.body_bytes)}.
          </span>
          {message.body_bytes <= shownBytesMax && (
            <Button onClick={() => work.start(() => fetchWhole().then(setWhole))}>Show all</Button>
          )}
        </div>
      )}
      <Trouble problem={work.problem} />
      {line && (
        <details>
          <summary>As a command</summary>
          <Command line={line} />
        </details>
      )}
    </Card>
  );
}

/** AMQP's properties or headers. Values that are not text keep their JSON form. */
function listed(fields: Record<string, unknown> = {}) {
  return Object.entries(fields).map(([name, value]) => (
    <p>
      <Foreign text={name} />: <Foreign text={typeof value === "string" ? value : JSON.stringify(value)} most={4096} />
    </p>
  ));
}

function About({ trace }: { trace: Schema["MessageTrace"] }) {
  const { message } = trace;
  const amqp = message?.amqp;
  const chosen = useCell(zone);
  const isDecoded = ({ name }: Schema["ShownHeader"], at: number) =>
    (message?.kafka && at === 0 && name === "kafka") ||
    (amqp && (name === "amqp" || name === "amqp-to" || Object.keys(amqp.headers).includes(name)));
  const header = (each: Schema["ShownHeader"]) => (
    <p>
      <Bytes of={bytesIn(each, "name")} />: <Bytes of={bytesIn(each, "value")} most={4096} />
    </p>
  );
  const properties = listed(amqp?.properties);
  const headers = [
    ...listed(amqp?.headers),
    ...(message?.headers ?? []).filter((each, at) => !isDecoded(each, at)).map(header),
  ];
  return (
    <Card title="Properties">
      <Facts
        of={{
          Key: <Bytes of={bytesIn(message ?? trace, "key")} most={4096} />,
          Published: message && <Time at={message.published} exact age />,
          "Not before": message?.deliver_at && <Time at={message.deliver_at} age />,
          Expires: message?.expires && <Time at={message.expires} age />,
          Size: trace.bytes !== undefined && <Size bytes={trace.bytes} />,
          Producer: trace.producer && (
            <>
              <Foreign text={trace.producer} />, batch {trace.batch}, {(trace.place ?? 0) + 1} of {trace.messages}
            </>
          ),
          Transaction: trace.transaction && (
            <>
              {transactionWords[trace.transaction]}
              {trace.transaction_group && (
                <p>
                  <Foreign text={trace.transaction_group} /> / <Bytes of={bytesIn(trace, "transaction_id")} />
                </p>
              )}
            </>
          ),
          "Redriven from": trace.came_from && <MessageLink id={trace.came_from} />,
          Exchange: amqp && (amqp.exchange === "" ? "(default)" : <Bytes of={bytesIn(amqp, "exchange")} most={255} />),
          "Routing key": amqp && <Bytes of={bytesIn(amqp, "routing_key")} most={255} />,
          "AMQP properties": properties.length > 0 && properties,
          "Kafka record":
            message?.kafka &&
            listed({
              ...message.kafka,
              timestamp: message.kafka.timestamp < 0 ? "none" : clock(message.kafka.timestamp, chosen),
            }),
          Headers: headers.length > 0 && headers,
        }}
      />
    </Card>
  );
}

export function Message(place: Names) {
  const { topic, partition, offset } = place;
  const id = `${topic}/${partition}/${offset}`;
  const [round, setRound] = useState(0);
  const known = useTrace(id, { round });
  // A receipt from outside proves more than the log's own: it is the producer's word against the broker's.
  const given = useQuery().receipt;
  const receipt = given?.startsWith(`${id}@`) ? given : known.data?.receipt;
  const neighbour = (to: number, words: string) => (
    <a class="button" href={linkTo("message", { topic, partition, offset: to })}>
      {words}
    </a>
  );
  const actions = (
    <>
      {offset > 0 && neighbour(offset - 1, `‹ ${offset - 1}`)}
      {neighbour(offset + 1, `${offset + 1} ›`)}
      <Button onClick={() => setRound(round + 1)}>Refresh</Button>
    </>
  );
  return (
    <Screen
      title={id}
      within={[...useTopicCrumbs(topic), ["Messages", linkTo("messages", { topic })]]}
      actions={actions}
    >
      <div class="columns">
        {receipt && (
          <Card title={receipt === given ? "Your receipt" : "Receipt"} aside={<Copy text={receipt} />}>
            <code class="quiet">
              <Foreign text={receipt} />
            </code>
            <Proof receipt={receipt} round={round} />
          </Card>
        )}
        {known.data?.in_log && <About trace={known.data} />}
      </div>
      <When known={known}>
        {(trace) => (
          <>
            <Card
              title="Trace"
              aside={
                <span class="quiet">
                  as of <Time at={known.at} />
                </span>
              }
            >
              <Life trace={trace} />
            </Card>
            {trace.message && bytesIn(trace.message, "body") ? (
              <Body place={place} message={trace.message} />
            ) : (
              <Card title="Body">
                <Empty>
                  <Said text={trace.not_shown ?? "the body is not shown here"} />
                </Empty>
              </Card>
            )}
          </>
        )}
      </When>
    </Screen>
  );
}
