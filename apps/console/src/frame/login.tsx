// The login. The node answers with a cookie that no script can read; the page keeps no secret.
import { send, session } from "../data/api";
import { Button, enteredIn, Field, useWork } from "../parts/forms";
import { Card, Screen, Trouble } from "../parts/layout";
import { Command } from "../parts/text";
import { bytesOf, toBase64 } from "../text/foreign";

/** A logout loads the page again, so a form that follows a session means that the node has ended it. */
let hadSession = false;
session.listen(() => (hadSession ||= session.value?.by === "token"));

export function Login() {
  const work = useWork();
  const submit = (event: Event) => {
    const { user, secret = "" } = enteredIn(event);
    const isToken = !user && /^[\w-]+$/.test(secret.trim());
    const Authorization = isToken ? `Bearer ${secret.trim()}` : `Basic ${toBase64(bytesOf(`${user ?? ""}:${secret}`))}`;
    work.start(async () => session.set(await send("post", "/v1/session", {}, undefined, { Authorization })));
  };
  return (
    <main class="alone">
      <Screen title="Log in">
        <Card title={hadSession ? "Your session has ended" : "This Waybill node requires a login"}>
          <form class="stack" onSubmit={submit}>
            <Field label="User (not needed with a token)" name="user" autocomplete="username" autofocus />
            <Field label="Password or token" name="secret" type="password" autocomplete="current-password" required />
            <Trouble problem={work.problem} />
            <div class="row end">
              <Button look="main">{work.busy ? "Checking …" : "Log in"}</Button>
            </div>
          </form>
        </Card>
        <p class="quiet">No user yet? On the node’s machine:</p>
        <Command line="waybill user add anna --administer --password" />
      </Screen>
    </main>
  );
}
