/**
 * Provokes faults for the real Java clients 3.4 and 3.9, Curator and kazoo. With ZKD_RECORD_LOGS=1, it also rewrites
 * the samples that the fast tests read.
 */
// @module-tag curator
// @module-tag kazoo
// @module-tag linux
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, it } from 'vitest';
import { KAZOO } from '../support/clients/external-clients.js';
import { JARS, javaClasses } from '../support/clients/java-classes.js';
import {
  CLIENT_SAMPLES_FOLDER,
  examineText,
  expectedFamily,
  trimClientSample,
} from '../support/logs/client-samples.js';
import { docker, IMAGE } from '../support/scenario.js';

const SCRIPT = join(import.meta.dirname, '../support/logs/provoke-clients.sh');
const CURATOR_SOURCE = join(import.meta.dirname, '../support/clients/curator/Commands.java');
/** The namespaces give each scenario its own ports, and end its processes. */
const ISOLATION = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** The manifests of Debian's jars refer to this folder, where the machine may have another release of ZooKeeper. */
const HIDE_INSTALLED_JARS = '[ ! -d /usr/share/java ] || mount --types tmpfs tmpfs /usr/share/java; exec "$@"';
const UNPACK_OLD_RELEASE = `set -e
. bin/lib/debian.sh
private_apt "$0" bullseye
download_packages "$0" libzookeeper-java libslf4j-java liblog4j1.2-java
unpack_packages "$0" "$0"/debs/*.deb`;
const OLD_JARS = ['zookeeper', 'slf4j-api', 'slf4j-log4j12', 'log4j-1.2'];

let folder = '';
let classes = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-client-logs-'));
  classes = await javaClasses(CURATOR_SOURCE);
  await execa('bash', ['-c', UNPACK_OLD_RELEASE, join(folder, 'old')], { cwd: new URL('../..', import.meta.url) });
  // Without JLine, zkCli.sh reads its commands from a pipe.
  const copy = `mkdir /out/new && cp /apache-zookeeper-*/lib/*.jar /out/new && rm /out/new/jline* && chmod 777 /out/new`;
  await docker(
    'run',
    '--rm',
    '--network',
    'none',
    '--volume',
    `${folder}:/out`,
    '--entrypoint',
    'sh',
    IMAGE,
    '-c',
    copy,
  );
}, 300_000);

afterAll(() => rm(folder, { recursive: true }));

it.concurrent.for(['addresses', 'sessions', 'failover', 'requests', 'security'])(
  'the tables match what clients log today: %s',
  { timeout: 600_000 },
  async (scenario, { expect }) => {
    const env = {
      WORK: await mkdtemp(join(folder, 'work-')),
      NEW_JARS: join(folder, 'new/*'),
      OLD_JARS: OLD_JARS.map((name) => join(folder, `old/usr/share/java/${name}.jar`)).join(':'),
      CURATOR_JARS: `${classes}:${JARS}`,
      PYTHONPATH: KAZOO,
    };
    const options = { env, timeout: 570_000, killSignal: 'SIGKILL' } as const;
    const command = ['sh', '-ec', HIDE_INSTALLED_JARS, 'sh', 'bash', SCRIPT, scenario];
    const { stdout, stderr } = await execa('unshare', [...ISOLATION, ...command], options);
    expect.soft(stderr).not.toMatch(/has not logged|does not serve/);
    const recordings = stdout.split(/^=== /m).slice(1);
    expect(recordings).not.toEqual([]);
    for (const recording of recordings) {
      const [sample = '', ...lines] = recording.split('\n');
      const log = lines.join('\n');
      const { clients } = await examineText(log);
      expect.soft(clients, sample).not.toEqual([]);
      for (const { name, analysis } of clients) {
        const families = analysis.problems.map(({ row }) => row.family);
        const expected = expectedFamily(sample, name);
        if (expected === undefined) expect.soft(families, `${sample} ${name}`).toEqual([]);
        else expect.soft(families, `${sample} ${name}`).toContain(expected);
      }
      if (process.env['ZKD_RECORD_LOGS'] === '1')
        await writeFile(join(CLIENT_SAMPLES_FOLDER, `${sample}.txt`), trimClientSample(log));
    }
  },
);
