/**
 * Tests containers that v3 has drained, started to replace, or started for a leader. The samples are in test/released.
 */
import { beforeAll, expect, it } from 'vitest';
import type { Registration } from '../../../src/registry/index.js';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import {
  readSample,
  recreateContainer,
  recreateZnodes,
  type Labelled,
  type SampleContainer,
} from '../../released/samples.js';
import { docker, succeed, useEnsembles, type Cluster } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const PROXY = 'zkd/haproxy:2.6';

const ensembles = useEnsembles();
let cluster: Cluster;
let options: { env: Record<string, string> };
let service: string;

const removeLater = (name: string): void => ensembles.defer(() => docker('rm', '--force', '--volumes', name));

/** Returns the znodes of several exports, in each of which the paths are relative to the root in its first line. */
function withAbsolutePaths(exports: string): string[] {
  const lines: string[] = [];
  let root = '';
  for (const line of exports.trim().split('\n')) {
    const entry = JSON.parse(line) as { root?: string; path?: string };
    root = entry.root ?? root;
    if (entry.path) lines.push(JSON.stringify({ ...entry, path: root + entry.path.replace(/\/$/, '') }));
  }
  return lines;
}

beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  const { engine } = ensembles;
  options = { env: { ZKD_CLUSTER: cluster.name } };
  service = `${cluster.name}-worker`;
  const words: Record<string, string> = {
    oldone: cluster.name,
    '00000000-0000-4000-8000-000000000001': (await engine.identify()).id,
  };
  for (const sample of JSON.parse(readSample('v3/service-containers.json', words)) as SampleContainer[]) {
    removeLater(sample.name);
    const id = await recreateContainer(engine, JSON.stringify(sample));
    words[`id-of(${sample.name})`] = id;
    words[`short-id(${sample.name})`] = id.slice(0, 12);
  }
  const lines = withAbsolutePaths(readSample('v3/service-znodes.jsonl', words));
  for (const parent of ['/docker', '/zkd']) await succeed(['znode', 'create', parent], options);
  const { servers } = parseConnectString(cluster.connect);
  const credential = await docker('exec', `zkd-${cluster.name}-1`, 'cat', '/conf/zkd-super');
  const tree = await recreateZnodes({ servers, credential }, lines);
  ensembles.defer(() => tree.close());
});

/** Returns whether each instance gets requests, by the name of its container. */
async function listUsable(): Promise<Record<string, boolean>> {
  const { containers } = await succeed<{ containers: readonly Registration[] }>(['containers', 'ls'], options);
  return Object.fromEntries(containers.map(({ container, usable }) => [container?.name ?? '', usable]));
}

it('a rollout that was killed in v3 is finished, and leaves the drained container alone', async () => {
  const next = await ensembles.engine.findContainer(`${service}-2.next`);
  expect(await succeed(['containers', 'rollout', service, '--image', PROXY], options)).toMatchObject({
    plan: [`replace ${service}-2`],
  });
  expect(await ensembles.engine.findContainer(`${service}-2`)).toMatchObject({ id: next?.id, state: 'running' });
});

it('an instance that v3 has drained gets no requests until it is undrained', async () => {
  const drained = `${service}-1`;
  expect(await listUsable()).toMatchObject({ [drained]: false });
  expect(await succeed(['containers', 'undrain', drained], options)).toMatchObject({ changed: true });
  expect(await listUsable()).toMatchObject({ [drained]: true });
});

it('the next leader stops a container that a term of v3 has left running', async () => {
  const { engine } = ensembles;
  const session = await openSession({ servers: parseConnectString(cluster.connect).servers });
  ensembles.defer(() => session.close());
  await session.create('/leaders', Buffer.alloc(0));
  await session.create('/leaders/cron', Buffer.alloc(0));
  const election = await session.exists('/leaders/cron');
  const abandoned = `${cluster.name}-cron`;
  const successor = `${cluster.name}-successor`;
  removeLater(abandoned);
  removeLater(successor);
  const id = await docker('run', '--detach', '--init', '--name', abandoned, PROXY, 'sleep', '100000');
  await docker('create', '--name', successor, PROXY, 'true');
  const sample = readSample('v3/term.json', { 'id-of(oldone-cron)': id })
    // The election is identified by the zxid and the time of its creation.
    .replace(/0x[\da-f]+ \d{4}-[\d-]+T[\d:.]+Z/, `${election?.czxid} ${election?.ctime}`);
  const term = JSON.parse(sample) as Labelled;
  ensembles.defer(() => engine.removeVolume(term.name));
  await engine.createVolume(term.name, term.labels);

  const result = await zkd(['leader', 'run', '/leaders/cron', '--container', successor, '--once'], options);
  expect(result.exitCode, result.stderr).toBe(0);
  expect(await engine.findContainer(abandoned)).toMatchObject({ state: 'exited' });
});
