/** Follows docs/kafka.md as an operator would, in the folder of a test's Kafka. */
import { appendFile, cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect } from 'vitest';
import { asShellWord } from '../../../src/runtime/text/encode-text.js';
import { KAFKA_POLL } from '../clients/kafka-client.js';
import { kafkaJava } from '../clients/kafka-java.js';
import type { Kafka } from '../clients/kafka.js';
import { ZKD } from '../machines/machine.js';
import { succeed } from '../scenario.js';
import { codeBlocksOf, readManual } from './manual-section.js';

const DOCS = fileURLToPath(new URL('../../../docs', import.meta.url));
export const KAFKA_SCRIPTS = join(DOCS, 'examples/kafka');
/** Stands in for ssh: it runs the command here, with the server.properties in the folder of that host. */
const SSH = 'host=$1; shift; exec $(echo "$@" | sed "s|/etc/kafka/|$host/|")';

export interface KafkaSite {
  readonly kafka: Kafka;
  /** The name of the ensemble. */
  readonly name: string;
  readonly chroot: string;
}

/** Returns the blocks of commands in a section of the page. */
export const readKafkaBlocks = (heading: string): string[] => codeBlocksOf(readManual('docs/kafka.md', heading), 'sh');

export class KafkaPage {
  readonly #site: KafkaSite;

  private constructor(site: KafkaSite) {
    this.#site = site;
  }

  /** Puts the page's scripts, and the programs that its commands call, into the folder. */
  static async open(site: KafkaSite): Promise<KafkaPage> {
    const { folder } = site.kafka;
    const java = (await kafkaJava('OFF')).map(asShellWord).join(' ');
    const programs = {
      zkd: `exec ${ZKD} "$@"`,
      ssh: SSH,
      'kafka-configs.sh': `exec ${java} kafka.admin.ConfigCommand "$@"`,
      'kafka-dump-log.sh': `exec ${java} kafka.tools.DumpLogSegments "$@"`,
    };
    await mkdir(join(folder, 'bin'));
    for (const [name, script] of Object.entries(programs))
      await writeFile(join(folder, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    await cp(KAFKA_SCRIPTS, folder, { recursive: true });
    return new KafkaPage(site);
  }

  /** Takes the backup that the page restores. */
  async backUp(): Promise<void> {
    const { kafka, name } = this.#site;
    await succeed(['cluster', 'backup', join(kafka.folder, 'zk.tar.gz'), '--cluster', name, '--no-verify']);
  }

  /** Runs the commands of a section, with the names of this test. Returns their output. */
  async follow(heading: string, addedFlags = ''): Promise<string> {
    const { kafka, name } = this.#site;
    const hosts = kafka.brokers.map(({ id }) => `kafka${id}`).join(' ');
    const blocks = readKafkaBlocks(heading).map((block) =>
      block
        .replaceAll(/(?<=[ =])zk(?=\s)/g, name)
        .replaceAll('zk-before-restore-TIME', `${name}-before-restore-*`)
        .replace('CHROOT=/kafka', `CHROOT=${this.#site.chroot}`)
        .replace('kafka1 kafka2 kafka3', hosts)
        .replace('kafka1:9092', kafka.broker(1).address)
        .replace('reconcile.py', `reconcile.py ${addedFlags}`),
    );
    return this.run(blocks.join(''));
  }

  /** Follows the end of step 1, after the brokers were stopped or killed. */
  async waitUntilUnregistered(): Promise<void> {
    await expect.poll(() => this.follow('1. Stop all brokers'), KAFKA_POLL).not.toMatch(/^\d+$/m);
  }

  /** Runs commands until one fails. The operator confirms every question. */
  async run(script: string): Promise<string> {
    const { kafka, name, chroot } = this.#site;
    const confirmed = script.replaceAll(/^zkd (znode restore|cluster down) .*/gm, '$& --yes');
    const env = {
      PATH: `${join(kafka.folder, 'bin')}:${process.env['PATH']}`,
      ZKD_CLUSTER: name,
      TARGET: `--cluster=${name}`,
      CHROOT: chroot,
    };
    const { all } = await execa('bash', ['-euc', confirmed], { cwd: kafka.folder, env, all: true, stdin: 'ignore' });
    await appendFile(join(kafka.folder, 'operator.log'), `${confirmed}${all}\n`);
    return all;
  }

  /** Puts a KEY=VALUE into the line of each of these topics in the file for step 5, and enables those lines. */
  async correctSettings(settings: ReadonlyMap<string, string>): Promise<void> {
    const file = join(this.#site.kafka.folder, 'release-topics.sh');
    const correct = (line: string): string => {
      const setting = settings.get(/--entity-name (\S+)/.exec(line)?.[1] ?? '');
      if (setting === undefined) return line;
      const enabled = line.replace(/^# /, '').replace('POLICY', 'delete');
      return `${enabled} --add-config ${setting}`;
    };
    await writeFile(file, (await readFile(file, 'utf8')).split('\n').map(correct).join('\n'));
  }

  /** Follows step 5, which must fail. Returns the topics that it leaves on hold. */
  async releaseExpectingHolds(): Promise<string[]> {
    const { address } = this.#site.kafka.broker(1);
    const output = await this.run(`! sh release-topics.sh --bootstrap-server ${address}`);
    return output.match(/(?<=^ {2})\S+(?=: )/gm) ?? [];
  }
}
