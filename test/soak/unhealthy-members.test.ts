/** Members are killed, disconnected or removed by hand. `status` reports them, and `up` repairs them. */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  listResources,
  docker,
  idleLag,
  createZnode,
  readFrom,
  fetchStatus,
  up,
  useEnsembles,
  ensembleResources,
  type Cluster,
  type Member,
  type StatusDocument,
} from '../support/scenario.js';
import { zkd } from '../support/zkd.js';
import { retryUntil } from '../../src/runtime/async/retry-until.js';

const ensembles = useEnsembles();
let name = '';
let cluster: Cluster;

/** Returns the id and start time of each container, which stay the same unless it is restarted or replaced. */
const starts = async (containers: readonly string[]): Promise<string[]> =>
  (await docker('inspect', '--format', '{{.Name}} {{.Id}} {{.State.StartedAt}}', ...containers)).split('\n');

/** Returns the first status that matches. An election may be in progress before that. */
async function waitForStatus(predicate: (seen: StatusDocument) => boolean): Promise<StatusDocument> {
  let last: StatusDocument | undefined;
  const found = await retryUntil(
    async () => {
      last = await fetchStatus(name);
      return predicate(last) ? last : undefined;
    },
    { timeoutMs: 60_000, intervalMs: 200 },
  );
  if (!found) throw new Error(`status never became what it should: ${JSON.stringify(last?.causes)}`);
  return found;
}

const leaderOf = (seen: Cluster): Member => seen.members.find(({ mode }) => mode === 'leader') as Member;
const followerOf = (seen: Cluster): Member => seen.members.find(({ mode }) => mode === 'follower') as Member;

beforeAll(async () => {
  ({ cluster } = await ensembles.share(3));
  name = cluster.name;
});

afterEach(async () => {
  cluster = (await waitForStatus(({ healthy }) => healthy)).cluster;
});

/** Breaks one member, and expects `status` to report only that one, and `up` to repair it without touching others. */
async function breakAndRepair(
  member: Member,
  cause: string,
  breakIt: () => Promise<unknown>,
  step: RegExp,
): Promise<void> {
  const others = cluster.members.filter(({ id }) => id !== member.id).map(({ container }) => container);
  const before = await starts(others);
  await breakIt();
  const seen = await waitForStatus(
    ({ causes }) => causes.length === 1 && causes[0]?.member === member.id && causes[0].cause === cause,
  );
  expect(seen.cluster.members[member.id - 1]).toMatchObject({ error: cause, mode: null });
  const rest = seen.cluster.members.filter(({ id }) => id !== member.id);
  expect(rest.map(({ mode }) => mode).sort()).toEqual(['follower', 'leader']);
  if (member.mode === 'leader') expect(seen.cluster.epoch).toBeGreaterThan(cluster.epoch ?? 0);
  // Nobody writes: the zxids of the followers still show older epochs, and that is healthy.
  for (const other of rest) expect(other).toMatchObject({ epoch: seen.cluster.epoch, lag: idleLag(), error: null });
  const human = await zkd(['cluster', 'status', name]);
  expect(human).toMatchObject({ exitCode: 10, stderr: `next: zkd cluster up ${name}` });
  expect(human.stdout).toContain(`${name}: unhealthy`);
  expect(human.stdout).toMatch(new RegExp(`^✗ member ${member.id}: .+$`, 'm'));
  expect(human.stdout.match(/^✗/gm)).toHaveLength(1);
  const repaired = await up(name);
  expect(repaired.changed).toBe(true);
  expect(repaired.plan.join('\n')).toMatch(step);
  const healthy = await fetchStatus(name);
  expect(healthy).toMatchObject({ healthy: true });
  for (const each of healthy.cluster.members)
    expect(each).toMatchObject({ epoch: healthy.cluster.epoch, lag: idleLag() });
  expect(await starts(others)).toEqual(before);
  expect(await listResources(name)).toEqual(ensembleResources(name, 3));
}

describe('a member', () => {
  it('that was killed as the leader is reported and repaired', async () => {
    const member = leaderOf(cluster);
    const cause = 'not running: exited with code 137 (killed)';
    await breakAndRepair(
      member,
      cause,
      () => docker('kill', member.container),
      new RegExp(`^start member ${member.id}: exited with code 137$`),
    );
  });

  it('that was paused as the leader is reported and repaired', async () => {
    const member = leaderOf(cluster);
    await breakAndRepair(
      member,
      'its container is paused',
      () => docker('pause', member.container),
      new RegExp(`^unpause member ${member.id}$`),
    );
  });

  it('that was disconnected from the network is reported and repaired', async () => {
    const member = followerOf(cluster);
    await breakAndRepair(
      member,
      'its container is not attached to the network of the ensemble',
      () => docker('network', 'disconnect', `zkd-${name}`, member.container),
      new RegExp(`^reconnect member ${member.id} to network`),
    );
    expect(await docker('inspect', '--format', '{{json .NetworkSettings.Ports}}', member.container)).toContain(
      '127.0.0.1',
    );
  });

  it('whose container was removed is reported and repaired', async () => {
    const member = leaderOf(cluster);
    await breakAndRepair(
      member,
      'its container is gone',
      () => docker('rm', '--force', '--volumes', member.container),
      new RegExp(`^create member ${member.id} .*: container is gone$`, 'm'),
    );
  });

  it('that the engine restarted more than once is healthy when it is back', async () => {
    const member = followerOf(cluster);
    for (const time of [1, 2]) {
      const pid = await docker('inspect', '--format', '{{.State.Pid}}', member.container);
      process.kill(Number(pid), 'SIGKILL');
      const back = await waitForStatus(
        ({ healthy, cluster: seen }) => healthy && (seen.members[member.id - 1]?.restarts ?? 0) >= time,
      );
      expect(back.cluster.members[member.id - 1]).toMatchObject({ restarts: time, error: null });
    }
    expect(await up(name)).toMatchObject({ changed: false });
  });
});

it('containers and a network that were removed by hand are recreated with their data', async () => {
  await createZnode(cluster, '/kept', 'through-the-fire');
  await docker('rm', '--force', '--volumes', ...cluster.members.map(({ container }) => container));
  const seen = await fetchStatus(name);
  expect(seen.causes).toEqual([1, 2, 3].map((member) => ({ member, cause: 'its container is gone' })));
  await docker('network', 'rm', `zkd-${name}`);
  const recreated = await up(name);
  expect(recreated).toMatchObject({ changed: true, cluster: { connect: cluster.connect } });
  expect(await readFrom(cluster.members[2] as Member, '/kept')).toBe('through-the-fire');
  expect(await listResources(name)).toEqual(ensembleResources(name, 3));
});
