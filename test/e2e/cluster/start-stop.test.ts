/**
 * Stopping and starting an ensemble, as a whole and member by member: data, quorum and failures. Each test continues
 * from the state of the previous one.
 */
import { beforeAll, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { openCountingEngine } from '../../support/machines/counting-engine.js';
import { itInSoak } from '../../support/run/long-forms.js';
import {
  listResources,
  docker,
  expectFailure,
  expectHumanFailure,
  createZnode,
  readFrom,
  fetchStatus,
  succeed,
  useEnsembles,
  ensembleResources,
  type Cluster,
  type Member,
  type RemovalDocument,
} from '../../support/scenario.js';
import { resultOf, startZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let name = '';
let cluster: Cluster;

beforeAll(async () => {
  ({ cluster } = await ensembles.share(3));
  name = cluster.name;
});

const container = (id: number): string => `zkd-${name}-${id}`;
const inspect = async (format: string): Promise<string[]> =>
  (await docker('inspect', '--format', format, container(1), container(2), container(3))).split('\n');
const states = (): Promise<string[]> => inspect('{{.State.Status}}');
const start = (...args: string[]): Promise<RemovalDocument> =>
  succeed(['cluster', 'start', name, '--timeout', '120s', ...args]);
const stop = (...args: string[]): Promise<RemovalDocument> => succeed(['cluster', 'stop', name, ...args]);
const actionsOf = ({ members }: RemovalDocument): string[] => members.map(({ action }) => action);

it('an interrupted stop exits with code 130, stopped members stay stopped, and the next stop finishes', async () => {
  await createZnode(cluster, '/kept', 'written-before-stop');
  const engine = await openCountingEngine();
  try {
    const child = startZkd(['cluster', 'stop', name], { env: { DOCKER_HOST: engine.url } });
    let isSent = false;
    engine.onResponse = async ({ what }) => {
      if (!/^POST \/containers\/\w+\/stop$/.test(what)) return;
      if (!isSent) child.kill('SIGINT');
      isSent = true;
      // The other stop requests never get a response.
      await child;
    };
    expectHumanFailure(resultOf(await child), { exitCode: 130, messageParts: ['Interrupted by SIGINT'] });
    expect(isSent).toBe(true);
  } finally {
    await engine.close();
  }
  expect(await states()).toContain('exited');
  const { exitCode, stderr } = await zkd(['cluster', 'stop', name]);
  expect(exitCode, stderr).toBe(0);
});

it('stop shuts the servers down gracefully and keeps containers, identity and data for the next start', async () => {
  // The servers exited on their own, and their restart policy keeps them stopped.
  const facts = '{{.State.Status}} {{.State.ExitCode}} {{.HostConfig.RestartPolicy.Name}}';
  expect(await inspect(facts)).toEqual(Array(3).fill('exited 143 unless-stopped'));
  expect(await listResources(name)).toEqual(ensembleResources(name, 3));
  const { clusters } = await succeed<{ clusters: { name: string; state: string }[] }>(['cluster', 'ls']);
  expect(clusters.find((entry) => entry.name === name)).toMatchObject({ state: 'stopped' });
  expect(await stop()).toMatchObject({ changed: false });

  const started = await start();
  expect(started).toMatchObject({ cluster: name, changed: true, volumes: [] });
  expect(actionsOf(started)).toEqual(['started', 'started', 'started']);
  // `start` has waited, so the ensemble is healthy at the first check.
  const status = await fetchStatus(name);
  expect(status).toMatchObject({ healthy: true, cluster: { connect: cluster.connect } });
  expect(status.cluster.members.map(({ containerId }) => containerId)).toEqual(
    cluster.members.map(({ containerId }) => containerId),
  );
  expect(await readFrom(cluster.members[1] as Member, '/kept')).toBe('written-before-stop');
  expect(await start()).toMatchObject({ changed: false });
});

it('while a member is stopped, the leader and the follower each pass a check of their own address', async () => {
  const { members } = (await fetchStatus(name)).cluster;
  const stopped = members.find(({ mode }) => mode === 'follower') as Member;
  await stop('--member', String(stopped.id));
  for (const { address } of members.filter((member) => member !== stopped)) {
    await succeed(['cluster', 'wait', '--connect', address, '--timeout', '20s']);
    await succeed(['cluster', 'status', '--connect', address]);
  }
  const all = await zkd(['cluster', 'status', '--connect', cluster.connect]);
  expect(all.exitCode).toBe(10);
  await start();
});

// The short form is in test/unit/cluster/actions/lifecycle/start.test.ts and stop.test.ts.
itInSoak('a paused member is resumed by start and stopped by stop', async () => {
  await docker('pause', container(2));
  expect(actionsOf(await start())).toEqual(['unchanged', 'started', 'unchanged']);
  await docker('pause', container(2));
  expect(actionsOf(await stop('--member', '2'))).toEqual(['stopped']);
});

// The short form is in test/unit/cluster/actions/lifecycle/stop.test.ts.
itInSoak(
  'one of three members can be stopped; stopping a second exits with code 12 unless --force is used',
  async () => {
    const failure = await expectFailure(['cluster', 'stop', name, '--member', '1'], {
      exitCode: 12,
      code: 'refused',
      messageParts: [
        'would break the quorum',
        '2 of 3 voting members are serving, 1 would be left in sync, and a quorum needs 2',
      ],
    });
    expect(failure.details).toMatchObject({ members: [1], serving: [1, 3], override: '--force' });
    await expectFailure(['cluster', 'rm', name, '--member', '3'], {
      exitCode: 12,
      code: 'refused',
      messageParts: ['would break the quorum'],
    });
    expect(await states()).toEqual(['running', 'exited', 'running']);

    await stop('--member', '1', '--force');
    expect(await states()).toEqual(['exited', 'exited', 'running']);
    // There is no quorum to lose any more.
    await stop('--member', '3');
  },
);

// The short form is in test/unit/cluster/actions/lifecycle/start.test.ts.
itInSoak(
  'members start one by one: start does not wait for the first, and waits until the second is in sync',
  async () => {
    const first = await zkd(['cluster', 'start', name, '--member', '3']);
    expect(first).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining('does not wait for a quorum') as string,
    });
    const second = await zkd(['cluster', 'start', name, '--member', '1', '--timeout', '120s']);
    expect(second, second.stderr).toMatchObject({ exitCode: 0, stdout: `${name}: started ${container(1)}` });
    expect((await fetchStatus(name)).causes).toEqual([{ member: 2, cause: 'not running: exited with code 143' }]);
  },
);

// The short form is in test/unit/cluster/member/zoo-cfg.test.ts.
itInSoak('members that restart with each other’s addresses are reached there immediately', async () => {
  await start();
  const addresses = (): Promise<string[]> => inspect('{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}');
  const [first, second = '', third = ''] = await addresses();
  const log = (since: Date): Promise<string> => docker('logs', '--since', since.toISOString(), container(1));
  // Take the time before the kill, because on a busy engine it returns only after the expected line is logged.
  const killedAt = new Date();
  await docker('kill', container(2), container(3));
  // Member 1 keeps resolving both names.
  const hasRetriedElection = async (): Promise<true | undefined> =>
    (await log(killedAt)).includes('Notification time out: 1600 ms') || undefined;
  expect(await retryUntil(hasRetriedElection, { timeoutMs: 60_000, intervalMs: 100 })).toBe(true);
  // The engine gives the lowest free address to the container that starts first.
  const lastByte = (address: string): number => Number(address.split('.')[3]);
  const order = lastByte(second) < lastByte(third) ? [3, 2] : [2, 3];
  const startedAt = new Date();
  for (const id of order) await docker('start', container(id));
  expect(await addresses()).toEqual([first, third, second]);
  await succeed(['cluster', 'wait', name, '--timeout', '60s']);
  const followed = (await log(startedAt)).match(/(?<=(?:using address: |connecting to )\S*-)\d\/[\d.]+/g) ?? [];
  expect([`2/${third}`, `3/${second}`]).toEqual(expect.arrayContaining(followed));
});
