/** A real SolrCloud node on loopback. Its files outlive a restart, and its process ends with that of the test. */
import { generateKeyPairSync, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { spawn, type ChildProcess } from 'node:child_process';
import { createServer } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { vi } from 'vitest';
import { SOLR_DISTRIBUTION, SOLR_JDK } from '../machines/machine.js';

export const SOLR_POLL = { timeout: 240_000, interval: 500 };
const SERVER = join(SOLR_DISTRIBUTION, 'server');
const CHEAP_JVM = [
  '-Xms160m',
  '-Xmx320m',
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:-UsePerfData',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
];

/** Returns a free port below those of outgoing connections, which could take it while the node is stopped. */
async function findLowPort(): Promise<number> {
  const port = randomInt(20_000, 30_000);
  const server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
  await once(server.close(), 'close');
  return port;
}

/** Writes solr.xml, with a key pair. Otherwise Solr generates one at each start, which doubles its CPU time. */
async function writeSettings(folder: string, port: number): Promise<void> {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await writeFile(join(folder, 'private.pem'), privateKey.export({ type: 'pkcs8', format: 'pem' }));
  await writeFile(join(folder, 'public.der'), publicKey.export({ type: 'spki', format: 'der' }));
  const settings = `<solr>
    <solrcloud>
      <str name="host">127.0.0.1</str>
      <int name="hostPort">${port}</int>
      <int name="zkClientTimeout">\${zkClientTimeout:20000}</int>
      <str name="pkiHandlerPrivateKeyPath">file://${folder}/private.pem</str>
      <str name="pkiHandlerPublicKeyPath">file://${folder}/public.der</str>
    </solrcloud>
    <metrics enabled="false"/>
  </solr>`;
  await writeFile(join(folder, 'home/solr.xml'), settings);
}

export class SolrNode {
  readonly url: string;
  /** The name of the node in ZooKeeper. */
  readonly name: string;
  /** The Solr home, which has a folder for each core. */
  readonly home: string;
  readonly logFile: string;
  readonly #folder: string;
  readonly #port: number;
  #process: ChildProcess | undefined;

  private constructor(folder: string, port: number) {
    this.url = `http://127.0.0.1:${port}`;
    this.name = `127.0.0.1:${port}_solr`;
    this.home = join(folder, 'home');
    this.logFile = join(folder, 'solr.log');
    this.#folder = folder;
    this.#port = port;
  }

  /** Creates the files of a node in `folder`, without starting it. */
  static async create(folder: string): Promise<SolrNode> {
    const node = new SolrNode(folder, await vi.waitFor(findLowPort));
    await mkdir(node.home, { recursive: true });
    await writeSettings(folder, node.#port);
    // Java reads this file instead of /etc/hosts, and queries no name server.
    await writeFile(join(folder, 'hosts'), `127.0.0.1 localhost ${hostname()}\n`);
    return node;
  }

  get isRunning(): boolean {
    return this.#process?.exitCode === null && this.#process.signalCode === null;
  }

  /** Adds a line to the node's equivalent of /etc/hosts. */
  async addHostsEntry(entry: string): Promise<void> {
    await appendFile(join(this.#folder, 'hosts'), `${entry}\n`);
  }

  /** Starts the node, and waits until it has joined the cloud. Its cores may still be loading. */
  async start(zkHost: string, javaOptions: readonly string[] = []): Promise<void> {
    const java = [join(SOLR_JDK, 'bin/java'), ...CHEAP_JVM, ...this.#listProperties(zkHost), ...javaOptions];
    const consoleFile = join(this.#folder, 'console.log');
    const output = openSync(consoleFile, 'w');
    this.#process = spawn('setpriv', ['--pdeathsig', 'KILL', ...java, '-jar', 'start.jar', '--module=http'], {
      cwd: SERVER,
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    await vi.waitFor(async () => this.isRunning && (await this.request('admin/info/health')), SOLR_POLL);
    if (!this.isRunning) throw new Error(`Solr has exited:\n${await readFile(consoleFile, 'utf8')}`);
  }

  /** Stops the node if it runs. SIGTERM is an orderly stop. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    if (!this.#process || !this.isRunning) return;
    this.#process.kill(signal);
    await once(this.#process, 'exit');
  }

  /** Sends a request to a path below /solr, and returns its JSON. Rejects unless Solr reports success. */
  async request<T>(path: string, body?: URLSearchParams | object[]): Promise<T> {
    const content = Array.isArray(body) ? new Blob([JSON.stringify(body)], { type: 'application/json' }) : body;
    const response = await fetch(`${this.url}/solr/${path}`, {
      signal: AbortSignal.timeout(SOLR_POLL.timeout),
      ...(content && { method: 'POST', body: content }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path} on ${this.name}: ${response.status} ${text.slice(0, 1000)}`);
    return JSON.parse(text) as T;
  }

  #listProperties(zkHost: string): string[] {
    const properties = {
      zkHost,
      'solr.port.listen': this.#port,
      'solr.host.bind': '127.0.0.1',
      'solr.solr.home': this.home,
      'solr.logs.dir': this.#folder,
      'solr.install.dir': SOLR_DISTRIBUTION,
      'solr.api.v2.enabled': false,
      'jetty.home': SERVER,
      'java.io.tmpdir': this.#folder,
      'jdk.net.hosts.file': join(this.#folder, 'hosts'),
    };
    return Object.entries(properties).map(([name, value]) => `-D${name}=${value}`);
  }
}
