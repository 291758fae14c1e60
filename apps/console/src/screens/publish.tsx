// Does it work at all? A form, and then the message's life.
import { useRef } from "preact/hooks";
import { change, useQuery, type Names } from "../data/address";
import { Refusal, send, type Schema } from "../data/api";
import { whyNot } from "../data/rights";
import { useTopicCrumbs } from "../parts/figures";
import { Button, enteredIn, Field, useWork } from "../parts/forms";
import { Card, Screen, Trouble } from "../parts/layout";
import { Followed, Proof } from "../parts/life";
import { Copy, Foreign } from "../parts/text";
import { toBase64 } from "../text/foreign";

/** Publishes, and gives the receipt. A repeat after a failure has the same request key, so it doubles nothing. */
export function usePublishing(): (topic: string, message: Schema["MessageToPublish"]) => Promise<string> {
  const unconfirmed = useRef<{ what: string; key: string }>(undefined);
  return async (topic, message) => {
    const what = JSON.stringify(message);
    if (unconfirmed.current?.what !== what)
      unconfirmed.current = { what, key: toBase64(crypto.getRandomValues(new Uint8Array(18))) };
    const headers = { "Idempotency-Key": unconfirmed.current.key };
    const { receipts } = await send("post", "/v1/topics/{topic}/messages", { topic, as: "json" }, [message], headers);
    unconfirmed.current = undefined;
    return receipts[0] ?? "";
  };
}

function headersIn(text: string): Schema["SentHeader"][] {
  return text.split(/\r?\n/).flatMap((line, at) => {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(line) ?? [];
    if (name) return [{ name, value }];
    if (line.trim() === "") return [];
    throw new Refusal({ status: 0, code: "bad_argument", detail: `line ${at + 1} of the headers is not name=value` });
  });
}

export function Publish({ topic }: Names) {
  const { receipt } = useQuery();
  const work = useWork();
  const publish = usePublishing();
  const submit = (event: Event) => {
    const { key, headers = "", body = "" } = enteredIn(event);
    work.start(async () => {
      change({ receipt: null });
      change({ receipt: await publish(topic, { key, headers: headersIn(headers), body }) });
    });
  };
  return (
    <Screen title="Publish" within={useTopicCrumbs(topic)}>
      <div class="columns">
        <Card title={`A message to ${topic}`}>
          <form class="stack" onSubmit={submit}>
            <Field label="Key, which determines the partition" name="key" />
            <label class="field">
              <span>Headers, one name=value on each line</span>
              <textarea name="headers" rows={2} spellcheck={false} />
            </label>
            <label class="field">
              <span>Body</span>
              <textarea name="body" rows={7} spellcheck={false} />
            </label>
            <Trouble problem={work.problem} />
            <div class="row end">
              <Button look="main" whyNot={whyNot("publish", { topic })}>
                {work.busy ? "Waiting for the receipt …" : "Publish"}
              </Button>
            </div>
          </form>
        </Card>
        <Card title="Receipt" aside={receipt && <Copy text={receipt} />}>
          {receipt ? (
            <code class="quiet">
              <Foreign text={receipt} />
            </code>
          ) : (
            <p class="quiet">
              The receipt appears when the message is committed. Every group of {topic} then gets the message.
            </p>
          )}
          {receipt && <Proof receipt={receipt} />}
        </Card>
      </div>
      {receipt && <Followed key={receipt} title="Trace" id={receipt} />}
    </Screen>
  );
}
