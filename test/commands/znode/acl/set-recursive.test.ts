/** Replacing the ACLs of a tree. */
import { beforeEach, describe, expect, it } from 'vitest';
import { digestId, parseAcl } from '../../../../src/zookeeper/index.js';
import type { RunOptions } from '../../../support/run-command.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

const BOB = `digest:${digestId('bob:secret')}:cdrwa`;
const PATHS = ['/t', '/t/a', '/t/a/1', '/t/a/2', '/t/b', '/t/b/1'];
let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.putAll(PATHS);
});

const setTree = (line: string, options?: RunOptions) => world.run('acl:set', `${line} -R`.split(' '), options);
/** Returns the paths whose ACLs were never written. */
const untouched = (paths = PATHS): string[] => paths.filter((path) => world.znodes.tree.stat(path)?.aversion === 0);

describe('the warning that /zookeeper is skipped', () => {
  it('has no digest, and keeps a dry run dry', async () => {
    const { stderr } = await setTree(`/ ${BOB} --dry-run`);
    expect(stderr).toContain('zkd znode acl set /zookeeper/quota ACL --recursive --dry-run');
    expect(stderr).not.toContain(digestId('bob:secret'));
  });

  it('does not pass --yes on to the commands that it suggests', async () => {
    const { stderr } = await setTree('/ world:anyone:ra --yes');
    expect(stderr).toContain('zkd znode acl set /zookeeper/quota world:anyone:ra --recursive');
    expect(stderr).not.toContain('--yes');
  });

  it('is not printed for another tree, or under a chroot', async () => {
    for (const target of ['/t', '/ --connect zoo-1:2181/t']) {
      const { exitCode, stderr } = await setTree(`${target} world:anyone:ra --yes`);
      expect(exitCode).toBe(0);
      expect(stderr).not.toContain('/zookeeper');
    }
  });

  it('suggests lines for the shell that also close existing quotas', async () => {
    await world.run('quota:set', ['/t', '--count', '9']);
    const own = ['/zookeeper', '/zookeeper/quota', '/zookeeper/quota/t/zookeeper_limits'];
    const { stderr } = await world.run('shell', [], { input: 'setAcl -R / world:anyone:r' });
    expect(untouched(own)).toEqual(own);
    const lines = stderr.match(/^ +acl set .*/gm) ?? [];
    const input = lines.map((line) => `${line} --yes`).join('\n');
    expect((await world.run('shell', [], { input })).exitCode).toBe(0);
    expect(untouched(own)).toEqual([]);
  });
});

describe('znode acl set --recursive', () => {
  it('shows the present and the new ACLs without digests, and warns of a lock-out', async () => {
    world.znodes.put('/t/c', { acl: parseAcl('world:anyone:ra') });
    const { stdout, stderr, exitCode } = await setTree(`/t ${BOB}`, { tty: true, answer: () => false });
    expect(stdout).toBe(`- world:anyone:cdrwa  /t and 5 other znodes
- world:anyone:ra  /t/c
+ digest:bob:...:cdrwa
`);
    expect(stderr).toContain('Only the super user and those who match digest:bob:...:cdrwa');
    expect([exitCode, untouched()]).toEqual([12, PATHS]);
  });

  it.each(PATHS)('finishes in a second run if it has locked the user out and failed at %s', async (path) => {
    world.znodes.failNext('setAcl', 'session-expired', { path });
    expect((await setTree(`/t ${BOB} --yes`)).exitCode).not.toBe(0);
    await setTree(`/t ${BOB} --yes`);
    expect(untouched()).toEqual([]);
  });

  it('skips znodes that have the ACL, so that a second run needs no admin permission', async () => {
    await setTree('/t/a world:anyone:r --yes');
    const { exitCode, stdout } = await setTree('/t world:anyone:r --yes --json');
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([0, { changed: 3, unchanged: 3 }]);
  });

  it('keeps znodes that were created or replaced during the question reachable for the next run', async () => {
    const answer = (): boolean => {
      world.znodes.remove('/t/b/1');
      world.znodes.putAll(['/t/a/new', '/t/b/1']);
      return true;
    };
    const all = [...PATHS, '/t/a/new'];
    expect((await setTree(`/t ${BOB}`, { tty: true, answer })).exitCode).toBe(9);
    expect(untouched(all)).toEqual(['/t', '/t/a', '/t/b', '/t/b/1', '/t/a/new']);
    await setTree(`/t ${BOB} --yes`);
    expect(untouched(all)).toEqual([]);
  });

  it('changes all planned znodes with --yes, and reports a new one', async () => {
    world.znodes.onRequest = ({ method }) => {
      if (method === 'sync') world.znodes.put('/t/a/new');
    };
    const { exitCode, stderr } = await setTree(`/t ${BOB} --yes`);
    expect([exitCode, stderr]).toEqual([9, expect.stringContaining('/t/a/new')]);
    expect(untouched([...PATHS, '/t/a/new'])).toEqual(['/t/a/new']);
  });

  it("changes the rest if a znode is denied, and omits ZooKeeper's own znodes", async () => {
    world.znodes.put('/t/a/fixed', { acl: parseAcl('world:anyone:r') });
    const { exitCode, stdout } = await setTree('/ world:anyone:ra --yes --json');
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([
      9,
      { error: { details: { failed: [{ path: '/t/a/fixed' }] } } },
    ]);
    expect(untouched([...PATHS, '/zookeeper'])).toEqual(['/zookeeper']);
    expect((await setTree('/zookeeper world:anyone:ra --yes')).exitCode).toBe(12);
  });
});
