import { beforeEach, describe, expect, it } from 'vitest';
import { applyMove, planMove } from '../../../src/znodes/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { createZnodeWorld, type ZnodeWorld } from '../../support/worlds/znode-world.js';

const LARGE = 'x'.repeat(600_000);
let world: ZnodeWorld;

function createTree(data = 'small'): void {
  world = createZnodeWorld();
  world.znodes.put('/old', { data: 'root' });
  world.znodes.put('/old/a', { data });
  world.znodes.put('/old/b/c', { data });
}
beforeEach(() => createTree());

const paths = (): string[] =>
  world.znodes.tree.paths.filter((path) => path !== '/' && !path.startsWith('/zookeeper')).sort();
const OLD = ['/old', '/old/a', '/old/b', '/old/b/c'];
const NEW = ['/new', '/new/a', '/new/b', '/new/b/c'];

/** Runs `change` once, just before the first request with this method is executed. */
function before(method: string, change: () => void): void {
  world.znodes.onRequest = (request) => {
    if (request.method !== method) return;
    world.znodes.onRequest = () => undefined;
    change();
  };
}

describe('a move that fits one transaction', () => {
  it('is atomic, creates the parents, and does not ask', async () => {
    const { document, exitCode } = await world.json('mv', ['/old', '/x/new', '--parents']);
    expect([exitCode, document]).toMatchObject([0, { atomic: true, nodes: 4, parents: ['/x'] }]);
    expect(paths()).toEqual(['/x', ...NEW.map((path) => `/x${path}`)]);
    expect(world.znodes.text('/x/new/b/c')).toBe('small');
    expect(world.znodes.requests.filter(({ method }) => method === 'transact')).toHaveLength(1);
  });

  it.each(['/old/a', '/old/b/added'])('moves nothing if another client writes %s meanwhile', async (path) => {
    before('transact', () => world.znodes.put(path, { data: 'theirs' }));
    expect(await world.run('mv', ['/old', '/new'])).toMatchObject({ exitCode: 4 });
    expect(world.znodes.text(path)).toBe('theirs');
    expect(paths()).not.toContain('/new');
  });

  it.each([
    [true, 0, NEW],
    [false, 6, OLD],
  ])('finds out whether a transaction without a reply was applied: %s', async (applied, exitCode, expected) => {
    world.znodes.failNext('transact', 'connection-lost', { applied });
    expect(await world.run('mv', ['/old', '/new'])).toMatchObject({ exitCode });
    expect(paths()).toEqual(expected);
  });
});

describe('the quota of a moved tree', () => {
  const quotas = async (): Promise<unknown> => (await world.json('quota:get', ['/'])).document['quotas'];

  it.each(['small', LARGE].map((data) => [data.length, data]))('moves too, with %i bytes', async (_, data) => {
    createTree(data);
    await world.run('quota:set', ['/old/b', '--count', '9', '--bytes', '1m']);
    const { exitCode, document } = await world.json('mv', ['/old', '/new', '--yes']);
    expect([exitCode, document]).toMatchObject([0, { quotas: ['/old/b'] }]);
    expect(await quotas()).toMatchObject([{ path: '/new/b', limits: { count: 9, bytes: 2 ** 20 } }]);
  });

  it('prevents the move if it would be nested, until it is removed', async () => {
    world.znodes.put('/limited');
    for (const path of ['/old/b', '/limited']) await world.run('quota:set', [path, '--count', '9']);
    const { exitCode, stderr } = await world.run('mv', ['/old', '/limited/new', '--yes']);
    expect([exitCode, stderr]).toEqual([12, expect.stringContaining('zkd znode quota rm /old/b')]);
    expect(paths()).toEqual(['/limited', ...OLD]);
    await world.run('quota:rm', ['/old/b', '--yes']);
    expect(await world.run('mv', ['/old', '/limited/new'])).toMatchObject({ exitCode: 0 });
  });

  it('makes the move exit with 9 if it cannot be written', async () => {
    await world.run('quota:set', ['/old/b', '--count', '9']);
    world.znodes.failNext('transact', 'no-auth', { path: '/zookeeper/quota/new/b/zookeeper_limits' });
    expect(await world.run('mv', ['/old', '/new'])).toMatchObject({ exitCode: 9 });
    expect(await quotas()).toMatchObject([{ path: '/old/b' }]);
  });
});

describe('a move that is too large for one transaction', () => {
  beforeEach(() => createTree(LARGE));

  it('requires consent, and reports that it is not atomic', async () => {
    expect(await world.run('mv', ['/old', '/new'])).toMatchObject({ exitCode: 2 });
    expect(paths()).toEqual(OLD);
    expect((await world.json('mv', ['/old', '/new', '--yes'])).document).toMatchObject({ atomic: false });
    expect(paths()).toEqual(NEW);
  });

  it('is finished by a second run, at whichever request the first one dies', async () => {
    const move = async (): Promise<void> => {
      const session = await openFakeSession(world.znodes);
      const { signal } = new AbortController();
      const request = { from: '/old', to: '/new', parents: false, signal };
      const plan = await planMove(session, request);
      await applyMove(session, plan, { signal });
    };
    await move();
    const total = world.znodes.requests.length;
    for (let survived = 0; survived < total; survived += 1) {
      createTree(LARGE);
      const { znodes } = world;
      znodes.onRequest = () => {
        if (znodes.requests.length >= survived) throw new Error('killed');
      };
      await expect(move()).rejects.toThrow('killed');
      znodes.onRequest = () => undefined;
      await move();
      expect(paths(), `after ${survived} requests`).toEqual(NEW);
      expect(znodes.text('/new/b/c') === LARGE).toBe(true);
    }
  });

  it('keeps a znode that is changed after it was copied, and finishes after the suggested copy', async () => {
    world.znodes.onRequest = ({ method, path }) => {
      if (method !== 'delete' || !path.startsWith('/old')) return;
      world.znodes.onRequest = () => undefined;
      world.znodes.put('/old/a', { data: 'theirs' });
    };
    expect(await world.run('mv', ['/old', '/new', '--yes'])).toMatchObject({ exitCode: 9 });
    expect(world.znodes.text('/old/a')).toBe('theirs');
    const second = await world.run('mv', ['/old', '/new', '--yes']);
    expect([second.exitCode, second.stderr]).toEqual([4, expect.stringContaining('cp /old /new --mode overwrite')]);
    await world.run('cp', ['/old', '/new', '--mode', 'overwrite']);
    expect(await world.run('mv', ['/old', '/new', '--yes'])).toMatchObject({ exitCode: 0 });
    expect([paths(), world.znodes.text('/new/a')]).toEqual([NEW, 'theirs']);
  });

  it('changes nothing if another client creates the target after the plan was made', async () => {
    world.znodes.onRequest = ({ path }) => {
      // The quotas are the last thing that the plan reads.
      if (!path.startsWith('/zookeeper/quota')) return;
      world.znodes.onRequest = () => undefined;
      world.znodes.put('/new', { data: 'root' });
    };
    const { exitCode, stderr } = await world.run('mv', ['/old', '/new', '--yes']);
    expect([exitCode, paths()]).toEqual([4, ['/new', ...OLD]]);
    expect(stderr).not.toContain('The move is unfinished');
  });

  it('warns that it is unfinished if it stops halfway', async () => {
    before('delete', () => {
      throw new Error('stopped');
    });
    expect((await world.run('mv', ['/old', '/new', '--yes'])).stderr).toContain('The move is unfinished');
  });

  it.each([
    [false, []],
    [true, ['/old']],
  ])('reports a counter in a second run only if that of the copy is lower: %s', async (isLower, resetCounters) => {
    if (isLower) {
      world.znodes.put('/old/gone');
      world.znodes.remove('/old/gone');
    }
    before('delete', () => {
      throw new Error('stopped');
    });
    const argv = ['/old', '/new', '--yes', '--no-keep-counters'];
    await world.run('mv', argv);
    world.znodes.remove('/old/a');
    expect((await world.json('mv', argv)).document).toMatchObject({ nodes: 3, resetCounters });
  });

  it('removes nothing if the copy differs from the source', async () => {
    before('create', () => world.znodes.put('/new/a', { data: 'theirs' }));
    expect(await world.run('mv', ['/old', '/new', '--yes'])).toMatchObject({ exitCode: 9 });
    expect(paths()).toEqual(expect.arrayContaining(OLD));
  });
});

describe('znode mv changes nothing', () => {
  it.each([
    ['/', '/new', 12],
    ['/zookeeper/quota', '/new', 12],
    ['/old', '/zookeeper/old', 12],
    ['/old', '/old', 12],
    ['/old', '/old/b/d', 12],
    ['/old/b', '/old', 12],
    ['/old/a', '/old/b', 4],
    ['/old', '/missing/new', 3],
    ['/missing', '/new', 3],
  ])('for %s to %s', async (from, to, exitCode) => {
    expect(await world.run('mv', [from, to, '--yes'])).toMatchObject({ exitCode });
    expect(paths()).toEqual(OLD);
  });

  it('if the target exists, and suggests the path below it', async () => {
    expect((await world.run('mv', ['/old/a', '/old/b'])).stderr).toContain('zkd znode mv /old/a /old/b/a');
  });

  it('if the tree has an ephemeral znode', async () => {
    const session = await openFakeSession(world.znodes);
    await session.create('/old/b/lock', Buffer.alloc(0), { mode: 'ephemeral' });
    expect(await world.run('mv', ['/old', '/new', '--yes'])).toMatchObject({ exitCode: 12 });
    expect(paths()).not.toContain('/new');
  });
});
