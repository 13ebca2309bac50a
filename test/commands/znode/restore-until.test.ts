/** `znode restore --until`, and the runs for which `znode history` suggests it. */
import { describe, expect, it } from 'vitest';
import { formatHex } from '../../../src/zookeeper/index.js';
import { admin, app, CONFIRM, other, useLoggedTrees, type LoggedTree } from '../../support/worlds/logged-tree.js';

const createTree = useLoggedTrees();
const MINUTE = 60_000;
const FILES = ['/app/conf/a', '/app/conf/b', '/app/conf/c'];

const listCommands = (text: string): string[] =>
  Array.from(text.matchAll(/zkd znode restore (.*?) --from-dir/g), ([, line = '']) => line);

/** Writes the znodes in one session, and returns the flags that select these writes. */
function upload(tree: LoggedTree, paths: readonly string[], client = admin): string {
  const first = formatHex(tree.zxid);
  for (const path of paths) tree.put(path, 'wrong', client);
  return `--before ${first} --until ${tree.lastZxid}`;
}

function createConfiguration(): LoggedTree {
  const tree = createTree(...FILES);
  tree.timeMs += MINUTE;
  return tree;
}

describe('znode restore --until', () => {
  it.each([
    '--before 0x6 --until 0x7',
    '--deleted --until 0x7',
    '--changed --until 0x7',
    '--deleted --before 0x6 --until 10m',
    '--changed --before 0x6 --until 0x5',
  ])('rejects %s', async (flags) => {
    const tree = createTree('/app/a/b');
    tree.remove('/app/a');
    expect(await tree.restore(`/app ${flags}`, CONFIRM)).toMatchObject({ exitCode: 2 });
    expect(tree.has('/app/a')).toBe(false);
  });

  describe.each(['--deleted', '--changed'])('with %s', (kind) => {
    it('exits with 3 if the session did nothing in the tree', async () => {
      const tree = createConfiguration();
      const first = formatHex(tree.zxid);
      tree.put('/elsewhere', '', admin);
      tree.remove('/app/conf/a', other);
      const range = `--before ${first} --until ${tree.lastZxid}`;
      expect(await tree.restore(`/app ${kind} ${range} --yes`)).toMatchObject({ exitCode: 3 });
    });

    it('suggests the command that lists the zxids if nothing starts at the given one', async () => {
      const tree = createConfiguration();
      const zxid = formatHex(tree.zxid);
      tree.put('/elsewhere', '', admin);
      const { exitCode, stderr } = await tree.restore(`/app ${kind} --before ${zxid} --yes`);
      expect(exitCode).toBe(3);
      expect(stderr).toMatch(/To find the zxid of the [a-z ]+: zkd znode history \/app --recursive --from-/);
    });

    it('stops at a gap in the range, but not at one after it', async () => {
      const tree = createConfiguration();
      const first = tree.remove('/app/conf/a');
      tree.zxid += 1n;
      const last = tree.remove('/app/conf/b');
      const undo = (until: string) => tree.restore(`/app ${kind} --before ${first} --until ${until} --yes`);
      expect([(await undo(last)).exitCode, tree.has('/app/conf/a')]).toEqual([12, false]);
      expect([(await undo(first)).exitCode, tree.has('/app/conf/a')]).toEqual([0, true]);
    });

    it('warns if the logs end before it', async () => {
      const tree = createConfiguration();
      const first = tree.remove('/app/conf/a');
      const { stderr } = await tree.restore(`/app ${kind} --before ${first} --until 0x99 --yes`);
      expect([stderr, tree.has('/app/conf/a')]).toEqual([expect.stringContaining(`The logs end at ${first}`), true]);
    });
  });

  it('warns about a request to delete, and keeps the range in the commands that leave it out', async () => {
    const tree = createTree('/app/topics/a/0', '/app/topics/b/0', '/app/requests');
    tree.timeMs += 60 * MINUTE;
    tree.put('/app/requests/all', '');
    const first = tree.remove('/app/topics/a/0');
    tree.timeMs += 2 * MINUTE;
    tree.remove('/app/topics/a');
    tree.remove('/app/requests/all');
    const until = tree.lastZxid;
    tree.remove('/app/topics/b');
    const { stderr } = await tree.restore(`/app --deleted --before ${first} --until ${until} --dry-run`);
    expect(stderr).toContain('If that was a request to delete');
    expect(await tree.follow(stderr.replaceAll(' --dry-run', ''))).toBe(1);
    expect(['/app/topics/a/0', '/app/topics/b', '/app/requests/all'].map(tree.has)).toEqual([true, false, false]);
  });

  it('exits with 9 if a created znode keeps its data because of a newer child', async () => {
    const tree = createConfiguration();
    const range = upload(tree, ['/app/conf/a', '/app/conf/dir']);
    tree.put('/app/conf/dir/mine', '', other);
    const { exitCode, stderr } = await tree.restore(`/app --changed ${range} --yes`);
    expect([exitCode, tree.has('/app/conf/dir/mine')]).toEqual([9, true]);
    expect(stderr).toContain('/app/conf/dir stays with its data');
  });

  it('removes a root that the run has created', async () => {
    const tree = createConfiguration();
    const range = upload(tree, ['/app/new/a', '/app/new/b']);
    expect(await tree.restore(`/app/new --changed ${range} --yes`)).toMatchObject({ exitCode: 0 });
    expect(tree.has('/app/new')).toBe(false);
  });
});

describe('znode history', () => {
  it('suggests a whole upload first, although others wrote during and after it', async () => {
    const tree = createConfiguration();
    const first = formatHex(tree.zxid);
    upload(tree, ['/app/conf/a', '/app/conf/added']);
    tree.put('/app/other', 'kept', other);
    tree.remove('/app/conf/c');
    upload(tree, ['/app/conf/b']);
    const expected = `/app/conf --changed --before ${first} --until ${tree.lastZxid}`;
    tree.put('/app/other', 'later', app);
    const [command] = listCommands(await tree.readAdvice());
    expect(command).toBe(expected);
    expect(await tree.restore(`${command} --yes`)).toMatchObject({ exitCode: 0 });
    expect(tree.pathsIn('/app/conf').map((path) => tree.znodes.text(path))).toEqual(['', ...FILES]);
    expect(tree.znodes.text('/app/other')).toBe('later');
  });

  it('suggests a run whose session holds a lock', async () => {
    const tree = createConfiguration();
    tree.log(admin.create('/app/conf/lock-0000000000', '', true));
    const range = upload(tree, FILES);
    expect(listCommands(await tree.readAdvice())[0]).toBe(`/app/conf --changed ${range}`);
  });

  it('starts a run after a pause', async () => {
    const tree = createConfiguration();
    upload(tree, ['/app/conf/a']);
    tree.timeMs += 3001;
    const range = upload(tree, ['/app/conf/b', '/app/conf/c']);
    expect(listCommands(await tree.readAdvice())[0]).toBe(`/app/conf --changed ${range}`);
  });

  it('suggests a run that has only added znodes, until something else happens', async () => {
    const tree = createConfiguration();
    const range = upload(tree, ['/app/conf/d', '/app/conf/e']);
    expect(listCommands(await tree.readAdvice())).toEqual([`/app/conf --changed ${range}`]);
    tree.remove('/app/conf/a', other);
    expect(await tree.readAdvice()).not.toContain('--until');
  });

  it.each<[string, (tree: LoggedTree) => unknown]>([
    ['one znode', (tree) => upload(tree, ['/app/conf/a'])],
    ['a new tree', (tree) => upload(tree, ['/app/new/a', '/app/new/b'])],
    ['the entries of a queue', (tree) => upload(tree, ['/app/conf/n-0000000003', '/app/conf/n-0000000004'])],
    ['a loop over the same znodes', (tree) => upload(tree, [...FILES, ...FILES])],
    ['one transaction', (tree) => tree.log(admin.multi(...FILES.map((path) => admin.set(path, 'wrong'))))],
    [
      'a tree that was deleted since',
      (tree) => {
        upload(tree, FILES);
        tree.remove('/app/conf', other);
      },
    ],
    [
      'a session that becomes a leader',
      (tree) => {
        upload(tree, FILES, app);
        tree.log(app.create('/app/leader', '', true));
      },
    ],
  ])('suggests no run for %s', async (_, write) => {
    const tree = createConfiguration();
    write(tree);
    expect(await tree.readAdvice()).not.toContain('--until');
  });

  it.each([
    ['a change', app.set('/app/conf/a', '2')],
    ['a delete', app.delete('/app/conf/a')],
  ])('suggests no undo for %s whose transaction has created an ephemeral znode', async (_, step) => {
    const tree = createConfiguration();
    tree.log(app.multi(app.create('/leader', '', true), step));
    expect(listCommands(await tree.readAdvice())).toEqual([]);
  });
});
