import { describe, expect, it } from 'vitest';
import type { ZooKeeperSession } from '../../../src/zookeeper/index.js';
import {
  DECLARED,
  first,
  KAFKA,
  PATH,
  second,
  useElectionClients,
  world,
} from '../../support/fixtures/election-clients.js';
import { enqueue, withoutAges } from '../../support/worlds/lock-world.js';

useElectionClients();

describe('leader inspect --output', () => {
  it.each([
    ['', 'worker-1'],
    [DECLARED, 'ci'],
    ['__REVOKE__', 'worker-1'],
    ['node-a', 'node-a'],
  ])('name prints a leader with the data "%s" as %s', async (data, name) => {
    await enqueue(first, PATH, 'latch-', data);
    await enqueue(second, PATH, 'latch-');
    expect(await world.run('leader:inspect', [PATH, '-o', 'name'])).toMatchObject({ exitCode: 0, stdout: `${name}\n` });
  });

  it('name fails without a leader, and without a path', async () => {
    expect(await world.run('leader:inspect', [PATH, '-o', 'name'])).toMatchObject({ exitCode: 3, stdout: '' });
    expect(await world.run('leader:inspect', ['-o', 'name'])).toMatchObject({ exitCode: 2, stdout: '' });
  });

  it.each(['-o json', '-o=json', '--output=json', '--format json'])('is --json if it is spelled %s', async (flags) => {
    for (const path of [PATH, '/missing']) {
      const { stdout, exitCode } = await world.json('leader:inspect', [path]);
      expect(await world.run('leader:inspect', [path, ...flags.split(' ')])).toMatchObject({ stdout, exitCode });
    }
  });
});

describe('leader inspect', () => {
  it('shows all elections with their candidates if no path is given', async () => {
    await enqueue(first, PATH, 'latch-');
    await enqueue(second, PATH, 'latch-');
    const all = await world.run('leader:inspect', []);
    const one = await world.run('leader:inspect', [PATH]);
    expect(all.stdout).toContain('worker-2');
    expect(withoutAges(all.stdout)).toBe(withoutAges(one.stdout));
    expect((await world.json('leader:inspect', [])).document).toMatchObject({ elections: [{ path: PATH }] });
  });

  it('returns the documented JSON fields', async () => {
    const leading = await enqueue(first, PATH, 'latch-', 'id-1');
    const next = await enqueue(second, PATH, 'latch-', 'id-2');
    const contender = (node: string, { id }: ZooKeeperSession, name: string) => ({
      name,
      node,
      mode: 'leader',
      session: id,
      since: expect.stringMatching(/^\d{4}-.*Z$/) as string,
      ageMs: expect.any(Number) as number,
      owner: {
        address: expect.stringMatching(/^(\d+\.){3}\d+:\d+$/) as string,
        member: 2,
        container: { id: world.engine.container(name).id, name, image: 'worker:1', service: null, state: 'running' },
        pod: null,
        certainty: 'exact',
        cause: null,
        declared: null,
      },
    });
    expect((await world.json('leader:inspect', [PATH])).document).toEqual({
      election: {
        path: PATH,
        recipe: 'curator-latch',
        leader: { ...contender(leading, first, 'worker-1'), sequence: 0, data: 'id-1', position: 0, waitsFor: [] },
        candidates: [
          { ...contender(next, second, 'worker-2'), sequence: 1, data: 'id-2', position: 1, waitsFor: [leading] },
        ],
        warnings: [],
      },
    });
  });

  it('prints the leader and the next candidates', async () => {
    await enqueue(first, PATH, 'latch-');
    await enqueue(second, PATH, 'latch-', 'id-2');
    expect(withoutAges((await world.run('leader:inspect', [PATH])).stdout))
      .toBe(`${PATH}  has a leader (recipe: curator-latch)
  #  MODE       CLIENT           AGE  SESSION
  ●  leader     worker-1         AGE  ${first.id}
  1  candidate  worker-2 "id-2"  AGE  ${second.id}, waits for the holder
`);
  });

  it('shows the name that the leader of a known system gives itself', async () => {
    await first.create('/controller', Buffer.from(KAFKA), { mode: 'ephemeral' });
    const { stdout } = await world.run('leader:inspect', ['/controller']);
    expect(stdout).toMatch(/^\/controller {2}led by broker 3 \(recipe: kafka-controller\)\n/);
    expect((await world.json('leader:inspect', ['/controller'])).document).toMatchObject({
      election: {
        recipe: 'kafka-controller',
        leader: { node: '/controller', data: 'broker 3', session: first.id },
        candidates: [],
      },
    });
  });

  it.each([
    [7, 'KRaft controller 3000', 'Kafka is migrating to KRaft'],
    [-1, 'broker 3000', 'belongs to no session'],
  ])('explains a persistent controller with the KRaft epoch %i', async (kraftControllerEpoch, name, warning) => {
    const data = JSON.stringify({ version: 2, brokerid: 3000, timestamp: '1700000000000', kraftControllerEpoch });
    world.znodes.put('/controller', { data });
    expect((await world.json('leader:inspect', ['/controller'])).document).toMatchObject({
      election: { leader: { data: name }, warnings: [expect.stringContaining(warning)] },
    });
  });

  it('treats an ephemeral node as the leader, and an empty node as an election without one', async () => {
    await second.create('/leaders/simple', Buffer.from('me'), { mode: 'ephemeral' });
    expect((await world.run('leader:inspect', ['/leaders/simple'])).stdout).toMatch(
      /^\S+ {2}led by me \(recipe: unknown\)\n/,
    );
    expect((await world.run('leader:inspect', ['/leaders/none'])).stdout).toBe(
      '/leaders/none  has no leader (recipe: unknown)\n',
    );
    expect((await world.json('leader:inspect', ['/leaders/none'])).document).toEqual({
      election: { path: '/leaders/none', recipe: 'unknown', leader: null, candidates: [], warnings: [] },
    });
  });

  it('exits with 3 for a missing path, and for a path that is not an election', async () => {
    expect((await world.run('leader:inspect', ['/none'])).exitCode).toBe(3);
    expect(await world.run('leader:inspect', ['/leaders'])).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('"/leaders" is not a known kind of election') as string,
    });
  });
});
