/** One real Kafka broker in ZooKeeper mode, which listens on loopback. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { vi } from 'vitest';
import { archiveClasses, kafkaJava } from './kafka-java.js';

const START_TIMEOUT_MS = 180_000;
const SETTINGS = [
  'auto.create.topics.enable=false',
  'offsets.topic.replication.factor=2',
  'offsets.topic.num.partitions=2',
  // A broker applies the retention as soon as it starts, so a test need not wait for a wrong one to take effect.
  'log.initial.task.delay.ms=0',
  'log.retention.check.interval.ms=1000',
  // On a busy machine, a first TLS handshake can time out, and a broker would exit before its second attempt ends.
  'zookeeper.connection.timeout.ms=120000',
  'controlled.shutdown.max.retries=1',
  'controlled.shutdown.retry.backoff.ms=100',
  'replica.fetch.backoff.ms=200',
  'log.cleaner.dedupe.buffer.size=2000000',
  'log.index.size.max.bytes=65536',
  'log.index.interval.bytes=300',
  'num.network.threads=1',
  'num.io.threads=2',
  'background.threads=2',
];

export class Broker {
  readonly id: number;
  readonly address: string;
  /** Has server.properties, server.log with the output of all starts, and the folder `data`. */
  readonly folder: string;
  readonly dataFolder: string;
  readonly #classList: string;
  #child: ChildProcess | undefined;

  constructor(id: number, port: number, folder: string) {
    this.id = id;
    this.address = `127.0.0.1:${port}`;
    this.folder = folder;
    this.dataFolder = join(folder, 'data');
    this.#classList = join(folder, 'classes.txt');
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** Writes server.properties. The lines must include `zookeeper.connect`, and override the defaults of the tests. */
  async configure(lines: readonly string[]): Promise<void> {
    const own = [`broker.id=${this.id}`, `listeners=PLAINTEXT://${this.address}`, `log.dirs=${this.dataFolder}`];
    await mkdir(this.folder, { recursive: true });
    await writeFile(join(this.folder, 'server.properties'), [...own, ...SETTINGS, ...lines, ''].join('\n'));
  }

  /** Starts the broker, and waits until it serves. Fails with the end of its log if it exits before that. */
  async start(): Promise<void> {
    if (this.isRunning) return;
    const [java, ...options] = await kafkaJava('INFO');
    options.push(`-XX:DumpLoadedClassList=${this.#classList}`);
    const child = spawn(java, [...options, 'KafkaPrograms$Broker', join(this.folder, 'server.properties')]);
    this.#child = child;
    let log = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        log += text;
        appendFileSync(join(this.folder, 'server.log'), text);
      });
    const hasStarted = (): boolean => log.includes(`[KafkaServer id=${this.id}] started`);
    await vi.waitUntil(() => hasStarted() || !this.isRunning, { timeout: START_TIMEOUT_MS, interval: 100 });
    if (!hasStarted()) throw new Error(`Broker ${this.id} has exited:\n${log.slice(-6000)}`);
  }

  /** Sends a signal, and waits until the broker has exited. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    if (this.#child === undefined || !this.isRunning) return;
    const closed = once(this.#child, 'close');
    this.#child.kill(signal);
    await closed;
    // A killed broker leaves an incomplete list, and one broker's list is enough.
    if (signal === 'SIGTERM' && this.id === 1) await archiveClasses(this.#classList);
  }
}
