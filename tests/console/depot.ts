// Nodes to look at, on free ports of loopback: a cluster under `waybill cluster up`, or one alone.
import assert from "node:assert/strict";
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import os from "node:os";
import path from "node:path";
import readline from "node:readline";
import { promisify } from "node:util";
import type { components } from "../../apps/console/src/schema";
import { atEnd, until } from "./command";

export type Schema = components["schemas"];

/** The answer to a request that must succeed. With a body it is a POST, unless `method` says otherwise. */
export async function ask<T>(link: string, body?: unknown, method = body === undefined ? "GET" : "POST"): Promise<T> {
  const response = await fetch(link, { method, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${link}: ${text}`);
  return JSON.parse(text) as T;
}

export async function listening(server: net.Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as net.AddressInfo).port;
}

export async function freeAddress(): Promise<string> {
  const server = net.createServer();
  const port = await listening(server);
  await once(server.close(), "close");
  return `127.0.0.1:${port}`;
}

export class Depot {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "waybill-console-"));
  /** The origin of each node's console, by the node's name. */
  readonly consoles = new Map<string, string>();
  /** Each node's address for the command line, by the origin of its console. */
  readonly addresses = new Map<string, string>();
  /** The console that tests use. */
  origin = "";
  private servers = "";
  private process?: ChildProcess;
  private readonly programs: string;
  private readonly endings: (() => Promise<unknown>)[] = [];

  constructor(programs: string) {
    this.programs = path.resolve(programs);
    atEnd(() => fs.rmSync(this.folder, { recursive: true, force: true }));
  }

  private start(program: string, words: string[]): ChildProcess {
    const log = fs.openSync(path.join(this.folder, `${program}.log`), "a");
    const child = spawn(path.join(this.programs, program, program), words, {
      cwd: this.folder,
      env: { ...process.env, TZ: "Pacific/Auckland" }, // never the browser's
      stdio: ["ignore", "pipe", log],
    });
    return (this.process = this.owned(child));
  }

  private owned(child: ChildProcess): ChildProcess {
    const ended = once(child, "exit");
    const end = () => (child.kill(), ended);
    this.endings.unshift(end);
    atEnd(end);
    return child;
  }

  /** Ends its processes now, so that they take no time from later tests. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const end of this.endings) await end();
  }

  /** To a node that is alone. */
  signal(name: NodeJS.Signals): void {
    this.process?.kill(name);
  }

  /** Ends a node that is alone. `alone` starts it again, with its data. */
  async stop(): Promise<void> {
    assert.ok(this.process?.kill());
    if (this.process) await once(this.process, "exit");
  }

  /** Ends a node that is alone with this signal, and starts it again. */
  async restart(signal: NodeJS.Signals): Promise<this> {
    assert.ok(this.process);
    const ended = once(this.process, "exit");
    this.signal(signal);
    await ended;
    this.start("waybilld", this.process.spawnargs.slice(1)).stdout?.resume();
    return this.ready();
  }

  private async ready(): Promise<this> {
    for (const origin of this.consoles.values())
      await until(`${origin} is ready`, async () => (await fetch(`${origin}/health/ready`)).ok);
    this.origin = [...this.consoles.values()][0] ?? "";
    return this;
  }

  async alone(...flags: string[]): Promise<this> {
    const http = await freeAddress();
    this.servers = await freeAddress();
    this.start("waybilld", [
      "--node.data-dir=data",
      `--net.listen=${this.servers}`,
      `--http.listen=${http}`,
      ...flags,
    ]).stdout?.resume();
    this.consoles.set("alone", `http://${http}`);
    return this.ready();
  }

  async cluster(...settings: string[]): Promise<this> {
    const up = this.start("waybill", [
      "cluster",
      "up",
      "--json",
      "--waybilld",
      path.join(this.programs, "waybilld/waybilld"),
      ...settings.flatMap((each) => ["--set", each]),
    ]);
    assert.ok(up.stdout);
    const lines = readline.createInterface(up.stdout);
    const [first] = (await Promise.race([once(lines, "line"), once(lines, "close")])) as string[];
    assert.ok(first, fs.readFileSync(path.join(this.folder, "waybill.log"), "utf8"));
    this.servers = (JSON.parse(first) as { servers: string }).servers;
    for (const line of (await this.bash("waybill cluster list --json")).trim().split("\n")) {
      const node = JSON.parse(line) as { name: string; address: string; http_address: string | null };
      if (!node.http_address) continue;
      this.consoles.set(node.name, `http://${node.http_address}`);
      this.addresses.set(`http://${node.http_address}`, node.address);
    }
    return this.ready();
  }

  private get shell() {
    const PATH = `${path.join(this.programs, "waybill")}:${process.env.PATH}`;
    return { cwd: this.folder, env: { PATH, HOME: this.folder, LANG: "C.UTF-8", WAYBILL_SERVERS: this.servers } };
  }

  /** Starts a command that keeps running. */
  begin(line: string): ChildProcess {
    return this.owned(spawn("bash", ["-c", `exec ${line}`], { ...this.shell, stdio: "ignore" }));
  }

  /** Runs a line as a person would, in this depot's folder. It must succeed. @returns what it has printed */
  async bash(line: string): Promise<string> {
    const running = promisify(execFile)("bash", ["-e", "-o", "pipefail", "-c", line], {
      ...this.shell,
      timeout: 60_000,
    });
    running.child.stdin?.end();
    return (await running).stdout;
  }

  api<T>(link: string, body?: unknown, method?: string): Promise<T> {
    return ask(`${this.origin}/v1${link}`, body, method);
  }

  async publish(topic: string, messages: Schema["MessageToPublish"][]): Promise<string[]> {
    return (await this.api<Schema["PublishedMessages"]>(`/topics/${topic}/messages?as=json`, messages)).receipts;
  }

  /** Takes exactly `count` messages, for ten minutes. @returns their leases */
  async take(topic: string, group: string, consumer: string, count: number): Promise<string[]> {
    const leases: string[] = [];
    await until(`${group} gets ${count} messages of ${topic}`, async () => {
      const query = `most=${count - leases.length}&wait=5s&lease=10m&consumer=${encodeURIComponent(consumer)}`;
      const { messages } = await this.api<Schema["TakenMessages"]>(
        `/topics/${topic}/groups/${group}/take?${query}`,
        undefined,
        "POST",
      );
      return leases.push(...messages.map((each) => each.lease)) === count;
    });
    return leases;
  }

  async acknowledge(topic: string, group: string, count: number): Promise<void> {
    await this.api(`/topics/${topic}/groups/${group}/ack`, await this.take(topic, group, `${group}-1`, count));
  }

  async bury(topic: string, group: string, leases: string[], reason: string): Promise<void> {
    await this.api(`/topics/${topic}/groups/${group}/nack?bury=true&reason=${encodeURIComponent(reason)}`, leases);
  }
}
