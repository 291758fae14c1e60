// The console behind HAProxy, which ends TLS and speaks HTTP/2 to the browser.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import path from "node:path";
import { card, desk, follow, open, press, row, sees, toScreen } from "./browser";
import { atEnd, until } from "./command";
import { Depot, freeAddress } from "./depot";
import { logIn } from "./doors";
import { picture } from "./failure";
import type { Tests } from "./scene";

/** The proxy listens here, at the port of each node. */
const proxyHost = "127.0.0.2";
/** As the name of another machine would be; Chromium resolves it to loopback by itself. */
const siteName = "console.localhost";

/** @param routes by the address to listen at, that of the node */
async function startProxy(depot: Depot, routes: [string, string][]): Promise<void> {
  await depot.bash(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=proxy \\
    -keyout proxy.pem.key -out proxy.pem`);
  const listeners = routes.map(
    ([from, to], at) => `listen route-${at}
 bind ${from} ssl crt proxy.pem alpn h2,http/1.1
 http-request set-header X-Forwarded-Proto https
 server node ${to}
`,
  );
  const settings = `global
 maxconn 200
defaults
 mode http
 retries 0
 timeout connect 5s
 timeout client 30s
 timeout server 30s
 option forwardfor
${listeners.join("")}`;
  fs.writeFileSync(path.join(depot.folder, "haproxy.cfg"), settings);
  const proxy = spawn("haproxy", ["-db", "-q", "-f", "haproxy.cfg"], {
    cwd: depot.folder,
    env: { PATH: `${process.env.PATH}:/usr/sbin` },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const ended = once(proxy, "exit");
  atEnd(() => (proxy.kill(), ended));
  for (const [from] of routes) {
    const { hostname, port } = new URL(`http://${from}`);
    await until(`the proxy listens at ${from}`, async () => {
      const socket = net.connect(Number(port), hostname);
      return once(socket, "connect").finally(() => socket.destroy());
    });
  }
}

export const behindProxy: Tests = {
  async "behind TLS and a proxy, the console logs in, stays live, makes a change and leads to another node"(scene) {
    const depot = await new Depot(scene.programs).cluster(`http.advertise=${proxyHost}`, `http.hosts=${siteName}`);
    const password = "long enough for a password";
    await depot.bash(`waybill user add anna --administer --password <<< '${password}'`);
    const nodes = [...depot.consoles.values()].map((origin) => new URL(origin));
    const [first, second] = nodes.map(({ port }) => `https://${proxyHost}:${port}`);
    const site = await freeAddress();
    const routes = nodes.map(({ host, port }): [string, string] => [`${proxyHost}:${port}`, host]);
    await startProxy(depot, [...routes, [site, nodes[1]?.host ?? ""]]);

    const page = await scene.browser.newPage({ viewport: desk, ignoreHTTPSErrors: true });
    const [main, alert] = [page.getByRole("main"), page.getByRole("alert")];
    const frames: string[] = [];
    page.on("websocket", (socket) =>
      socket.on("framereceived", ({ payload }) => frames.push(`${socket.url()} ${String(payload)}`)),
    );
    await open(page, `${first}/topics`);
    await logIn(page, "anna", password); // though the proxy runs as the nodes' own system user
    await press(page, "New topic …");
    await page.getByRole("dialog").getByLabel("Name").fill("orders");
    await press(page, "Create");
    await sees(card(page, "Partitions"), "3 in sync");
    const cookies = (await page.context().cookies()).map(({ secure, httpOnly, sameSite }) => ({
      secure,
      httpOnly,
      sameSite,
    }));
    assert.deepEqual(cookies, [{ secure: true, httpOnly: true, sameSite: "Strict" }]);

    await toScreen(page, "Topics");
    await depot.bash("waybill topic create later");
    await sees(row(page, "later"), "in sync");
    await until("the WebSocket has carried it", () => frames.some((each) => /^wss:.*"later"/.test(each)));

    // The proxy answers for a node that is gone, with a page of its own.
    await depot.bash("waybill cluster kill 1; ! waybill cluster stop 1");
    await sees(alert, "Node 1 is not responding.");
    await picture({ ...scene, page }, "node-gone-behind-a-proxy");
    await follow(alert, "node 2");
    await sees(row(page, "later"), "later");
    assert.equal(page.url(), `${second}/topics`);

    // Under another name, addresses on the nodes' loopback are not offered.
    await open(page, `${second}/nodes/3`);
    await sees(card(page, "Details"), `Console ${proxyHost}:`);
    await open(page, `https://${siteName}:${site.split(":")[1]}/nodes/3`);
    await logIn(page, "anna", password);
    await sees(main, "Client address");
    assert.equal(await card(page, "Details").getByRole("link").count(), 0);
    await page.close();
  },
};
