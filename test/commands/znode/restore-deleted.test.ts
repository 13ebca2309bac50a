import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readDeletion } from '../../../src/operations/history/undo/read-deletion.js';
import { Scratch } from '../../../src/znodes/index.js';
import { temporaryAclOf } from '../../../src/znodes/transfer/temporary-acl.js';
import { formatLog, type NewTransaction } from '../../../src/zookeeper/files/transaction-log.js';
import { formatHex, nextSequenceOf, OPEN_ACL, parentPath } from '../../../src/zookeeper/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { snapshotOf, sourceWith, stepsOf, writeFolder, type Step } from '../../support/data-files.js';
import type { RunOptions } from '../../support/run-command.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { CONNECT, createZnodeWorld } from '../../support/worlds/znode-world.js';

const inFolder = useFolder();
const app = stepsOf(0xan);
const admin = stepsOf(0xbn);
const other = stepsOf(0xcn);
const MINUTE = 60_000;
const CONFIRM = { tty: true, columns: 400, env: { NO_COLOR: '1' }, answer: () => true };

/** A tree in memory whose changes are also written to a transaction log, which ends now. */
class LoggedTree {
  readonly world = createZnodeWorld();
  readonly znodes = this.world.znodes;
  snapshot = snapshotOf('root');
  timeMs = 0;
  zxid = 1n;
  readonly #transactions: NewTransaction[] = [];

  constructor(...paths: string[]) {
    this.znodes.put('/app', { data: 'root' });
    for (const client of [app, admin, other]) this.log(client.open());
    for (const path of paths) this.put(path, path);
  }

  log(step: Step) {
    this.#transactions.push({ ...step, zxid: this.zxid++, timeMs: this.timeMs });
  }

  has = (path: string) => this.znodes.tree.stat(path) !== null;
  pathsIn = (root: string) => this.znodes.tree.paths.filter((path) => `${path}/`.startsWith(`${root}/`)).sort();

  counterOf(path: string) {
    const stat = this.znodes.tree.stat(path);
    return stat ? nextSequenceOf(stat) : 0;
  }

  put(path: string, data: string) {
    const parent = parentPath(path) ?? '/';
    if (!this.has(parent)) this.put(parent, '');
    this.log(this.has(path) ? app.set(path, data) : app.create(path, data, false, this.counterOf(parent) + 1));
    this.znodes.put(path, { data });
  }

  /** Deletes a tree, and returns the zxid of its first delete. */
  remove(root: string, client = admin) {
    const first = formatHex(this.zxid);
    for (const path of this.pathsIn(root).reverse()) {
      this.log(client.delete(path));
      this.znodes.remove(path);
    }
    return first;
  }

  get files() {
    const offset = Date.now() - this.timeMs;
    const log = formatLog(this.#transactions.map((one) => ({ ...one, timeMs: one.timeMs + offset })));
    return { 'snapshot.0': this.snapshot, 'log.1': Buffer.concat([log, Buffer.alloc(100)]) };
  }

  async restore(line: string, options?: RunOptions) {
    const folder = await writeFolder(inFolder('logged'), this.files);
    return this.world.run('restore', [...line.split(' '), '--from-dir', folder], options);
  }

  undo = (zxid: string, path = '/app') => this.restore(`${path} --deleted --before ${zxid} --yes`);

  /** Runs each restore that a text suggests, and returns their number. */
  async follow(text: string) {
    const lines = Array.from(text.matchAll(/zkd znode restore (.*)/g), ([, line = '']) => line.split(' '));
    for (const argv of lines) expect(await this.world.run('restore', argv, CONFIRM)).toMatchObject({ exitCode: 0 });
    return lines.length;
  }
}

describe('znode restore --deleted', () => {
  it('finds the deletion, says who made it, and leaves later writes and deletes alone', async () => {
    const tree = new LoggedTree('/app/topic/state', '/app/epoch', '/app/queue/n-0000000000');
    tree.put('/app/topic/state', 'last');
    tree.remove('/app/topic');
    tree.put('/app/epoch', '8');
    tree.remove('/app/queue/n-0000000000', app);
    const { stdout, stderr } = await tree.restore('/app --deleted', CONFIRM);
    expect(stdout).toContain('+ /app/topic\n+ /app/topic/state\n/app: 2 created');
    expect(stderr).toMatch(/Session 0xb deleted 2 znodes, starting at 0xa .*\n {2}\/app\/topic \(2 znodes\)/);
    expect(stderr).toContain('resets the version of 1 znode; that of "/app/topic/state" was 1');
    expect([tree.znodes.text('/app/topic/state'), tree.znodes.text('/app/epoch')]).toEqual(['last', '8']);
    expect(tree.pathsIn('/app/queue')).toEqual(['/app/queue']);
  });

  it('gives a script the command that selects the same deletion, below a chroot too', async () => {
    const tree = new LoggedTree('/app/a/b');
    const zxid = tree.remove('/app/a');
    const { exitCode, stderr } = await tree.restore(`/ --deleted --quiet --connect ${CONNECT}/app`);
    expect([exitCode, tree.has('/app/a')]).toEqual([2, false]);
    expect(stderr).toMatch(new RegExp(`--before ${zxid} .*--yes`));
    await tree.follow(stderr);
    expect(tree.has('/app/a/b')).toBe(true);
  });

  it('looks back one hour, unless --since or --before says otherwise', async () => {
    const tree = new LoggedTree('/app/a/b');
    const zxid = tree.remove('/app/a');
    tree.timeMs += 61 * MINUTE;
    expect(await tree.restore('/app --deleted --dry-run')).toMatchObject({ exitCode: 3 });
    for (const flag of ['--since 2h', `--before ${zxid}`]) {
      const { stdout } = await tree.restore(`/app --deleted --dry-run --json ${flag}`);
      expect(JSON.parse(stdout)).toMatchObject({ deletion: { zxid, trees: [{ path: '/app/a', count: 2 }] } });
    }
  });

  it.each([
    ['--deleted --yes', 2],
    ['--deleted --prune --before 0x6', 2],
    ['--deleted --before 10m', 2],
    ['--since 10m', 2],
    ['--no-recursive --prune --before 0x6', 2],
    ['--deleted --before 0x5', 3],
    ['--deleted --before 0x99', 12],
  ])('changes nothing with %s', async (flags, exitCode) => {
    const tree = new LoggedTree('/app/a/b');
    tree.remove('/app/a');
    expect(await tree.restore(`/app ${flags}`, CONFIRM)).toMatchObject({ exitCode });
    expect(tree.has('/app/a')).toBe(false);
  });

  it('lists the attempts of an interrupted delete, which can be undone in any order', async () => {
    const tree = new LoggedTree('/app/a', '/app/a/b/c', '/app/a/d');
    const first = tree.remove('/app/a/b', other);
    tree.remove('/app/a');
    const { exitCode, stderr } = await tree.restore('/app --deleted', CONFIRM);
    expect([exitCode, tree.has('/app/a')]).toEqual([2, false]);
    expect((await tree.undo(first)).stderr).toContain('restored as parents: 1 znode');
    expect([tree.znodes.text('/app/a'), tree.has('/app/a/d')]).toEqual(['/app/a', false]);
    expect(await tree.follow(stderr)).toBe(2);
    expect(tree.pathsIn('/app/a')).toHaveLength(4);
  });

  it('ends the deletion at a pause of more than a minute', async () => {
    const tree = new LoggedTree('/app/a', '/app/b', '/app/c');
    const zxid = tree.remove('/app/a');
    tree.timeMs += MINUTE;
    tree.remove('/app/b');
    tree.timeMs += MINUTE + 1;
    tree.remove('/app/c');
    await tree.undo(zxid, '/app/b');
    expect(tree.pathsIn('/app')).toEqual(['/app', '/app/b']);
    await tree.undo(zxid);
    expect(tree.pathsIn('/app')).toEqual(['/app', '/app/a', '/app/b']);
  });

  it('keeps a recreated znode, and gives the commands for its data and its counter', async () => {
    const tree = new LoggedTree('/app/a', '/app/a/b', '/app/a/gone');
    tree.remove('/app/a/gone', app);
    const zxid = tree.remove('/app/a');
    tree.put('/app/a', 'new');
    const { stderr } = await tree.undo(zxid);
    expect([tree.znodes.text('/app/a'), tree.counterOf('/app/a'), tree.has('/app/a/b')]).toEqual(['new', 1, true]);
    tree.put('/app/a/b', 'later');
    expect(stderr).toContain('/app/a --no-recursive --before');
    expect(await tree.follow(stderr)).toBe(2);
    expect([tree.znodes.text('/app/a'), tree.counterOf('/app/a')]).toEqual(['/app/a', 2]);
    expect(tree.znodes.text('/app/a/b')).toBe('later');
  });

  it('has a form that overwrites a znode, but not the descendants that it had then', async () => {
    const tree = new LoggedTree('/app/a', '/app/a/epoch', '/app/a/entry');
    const zxid = tree.remove('/app/a');
    tree.put('/app/a/epoch', '8');
    expect(await tree.restore(`/app/a --no-recursive --before ${zxid} --yes`)).toMatchObject({ exitCode: 0 });
    expect(tree.pathsIn('/app/a').map((path) => tree.znodes.text(path))).toEqual(['/app/a', '8']);
  });

  it('raises the counter of a recreated queue that the restored entries would block', async () => {
    const tree = new LoggedTree('/app/q/n-0000000000', '/app/q/n-0000000001');
    tree.remove('/app/q/n-0000000000', app);
    const zxid = tree.remove('/app/q');
    tree.put('/app/q', '');
    await tree.undo(zxid);
    const session = await openFakeSession(tree.znodes);
    expect(await session.create('/app/q/n-', Buffer.alloc(0), { mode: 'persistent-sequential' })).toBe(
      '/app/q/n-0000000002',
    );
  });

  it('leaves out the queue entries that the deleting session has consumed, and gives their command', async () => {
    const paths = ['/app/q/n-0000000000', '/app/tree', '/app/q/n-0000000001'];
    const tree = new LoggedTree(...paths);
    const [first = '', , last = ''] = paths.map((path) => tree.remove(path));
    const { stderr } = await tree.undo(first);
    expect(paths.filter(tree.has)).toEqual(['/app/tree']);
    await tree.undo(last);
    expect(paths.filter(tree.has)).toEqual(paths.slice(1));
    await tree.follow(stderr);
    expect(paths.filter(tree.has)).toEqual(paths);
  });

  it('revives a znode that was restored and deleted again only as the parent of one that was not', async () => {
    const tree = new LoggedTree('/app/a/task', '/app/a/parent', '/app/a/parent/child');
    const zxid = tree.remove('/app/a');
    for (const path of ['/app/a/task', '/app/a/parent']) {
      tree.put(path, path);
      tree.remove(path, app);
    }
    expect((await tree.undo(zxid)).stderr).toContain('not restored again: 1 znode');
    expect(tree.pathsIn('/app/a')).toEqual(['/app/a', '/app/a/parent', '/app/a/parent/child']);
  });

  it('warns if one session has deleted a tree twice, or has started before --since', async () => {
    const tree = new LoggedTree('/app/a/b');
    tree.remove('/app/a');
    tree.put('/app/a/b', 'newer');
    const second = tree.remove('/app/a');
    const { stderr } = await tree.restore(`/app --deleted --since ${second} --dry-run`);
    expect(stderr).toContain('started before --since');
    await tree.follow(/twice.*\n.*/.exec(stderr)?.[0] ?? '');
    expect(tree.znodes.text('/app/a/b')).toBe('newer');
  });

  it('does not take a gap in the logs for the absence of a deletion', async () => {
    const tree = new LoggedTree('/app/a');
    tree.zxid += 1n;
    tree.put('/app/b', '');
    expect(await tree.restore('/app --deleted --dry-run')).toMatchObject({ exitCode: 12 });
  });

  it('keeps a znode that appears after the plan, even with --yes', async () => {
    const tree = new LoggedTree('/app/a/b');
    const zxid = tree.remove('/app/a');
    const onOutput = ({ stdout }: { stdout: string }) => {
      if (stdout.includes('+ /app/a') && !tree.has('/app/a')) tree.put('/app/a', 'theirs');
    };
    expect(await tree.restore(`/app --deleted --before ${zxid} --yes`, { onOutput })).toMatchObject({ exitCode: 9 });
    expect([tree.znodes.text('/app/a'), tree.has('/app/a/b')]).toEqual(['theirs', true]);
  });

  it('finishes an interrupted run, without reviving the entries that were consumed meanwhile', async () => {
    const entries = ['/app/q/n-0000000000', '/app/q/n-0000000001', '/app/q/n-0000000002'] as const;
    const tree = new LoggedTree(...entries);
    tree.remove(entries[0], app);
    const zxid = tree.remove('/app/q');
    tree.log(other.create('/app/q'));
    tree.znodes.put('/app/q', { acl: temporaryAclOf(OPEN_ACL) });
    tree.put(entries[1], entries[1]);
    tree.remove(entries[1], app);
    tree.put('/app/q', 'written meanwhile');
    expect((await tree.undo(zxid)).stderr).toContain('not restored again: 1 znode');
    expect([tree.pathsIn('/app/q'), tree.counterOf('/app/q')]).toEqual([['/app/q', entries[2]], 3]);
    expect(tree.znodes.text('/app/q')).toBe('written meanwhile');
    const session = await openFakeSession(tree.znodes);
    expect((await session.getAcl('/app/q')).acl).toEqual(OPEN_ACL);
  });

  it('does not restore an ephemeral znode that is older than the logs', async () => {
    const tree = new LoggedTree('/plain');
    tree.snapshot = snapshotOf('', { owner: 0xdn, sessions: [0xdn] });
    const zxid = tree.remove('/app');
    tree.remove('/plain');
    expect(await tree.undo(zxid)).toMatchObject({ exitCode: 3 });
    expect(await tree.undo(zxid, '/')).toMatchObject({ exitCode: 0 });
    expect([tree.has('/app'), tree.has('/plain')]).toEqual([false, true]);
  });

  it.each([
    [10 * MINUTE, 2],
    [1000, 0],
  ])('suggests leaving out a request only if the other trees are much older (%i ms)', async (ageMs, commands) => {
    const tree = new LoggedTree('/app/topics/t/state', '/app/config/t', '/app/delete');
    tree.timeMs += ageMs;
    tree.put('/app/delete/t', '');
    tree.timeMs += 2000;
    const [zxid] = ['/app/topics/t', '/app/config/t', '/app/delete/t'].map((path) => tree.remove(path));
    const { stderr } = await tree.restore(`/app --deleted --before ${zxid} --dry-run`);
    expect(await tree.follow(stderr)).toBe(commands);
    expect(['/app/topics/t/state', '/app/config/t', '/app/delete/t'].filter(tree.has)).toHaveLength(commands);
  });

  it('requires --accept-data-loss if the deletion may continue in a gap', async () => {
    const tree = new LoggedTree('/app/a/b');
    const zxid = tree.remove('/app/a/b');
    tree.zxid += 1n;
    tree.remove('/app/a');
    expect(await tree.undo(zxid)).toMatchObject({ exitCode: 12 });
    await tree.restore(`/app --deleted --before ${zxid} --yes --accept-data-loss`);
    expect(tree.has('/app/a/b')).toBe(true);
  });
});

describe('a recursive delete among the writes, deletes and recreations of other sessions', () => {
  const names = fc.array(fc.constantFrom('a', 'b', 'c'), { minLength: 1, maxLength: 3 });
  const actions = (...kinds: string[]) =>
    fc.array(fc.tuple(fc.constantFrom(...kinds), names), { maxLength: 25, size: 'max' });
  const others = actions('put', 'put', 'put', 'remove');
  const histories = fc.tuple(others, actions('put', 'put', 'remove', 'continue', 'continue'), others);
  type Actions = [string, string[]][];

  /** Deletes `/app/a`, and returns the data and the counter that each znode had at its first delete. */
  function play([before, during, after]: [Actions, Actions, Actions]) {
    const tree = new LoggedTree();
    const deleted = new Map<string, { data: string | undefined; counter: number }>();
    const deleteLeaf = () => {
      const path = tree.pathsIn('/app/a').at(-1);
      if (path === undefined) return;
      if (!deleted.has(path)) deleted.set(path, { data: tree.znodes.text(path), counter: tree.counterOf(path) });
      tree.remove(path);
    };
    const act = (list: Actions) => {
      for (const [kind, parts] of list) {
        const path = `/app/${parts.join('/')}`;
        if (kind === 'put') tree.put(path, `written at ${tree.zxid}`);
        else if (kind === 'remove') tree.remove(path, other);
        else deleteLeaf();
      }
    };
    act([...before, ['put', ['a', 'b', 'c']]]);
    const { zxid } = tree;
    deleteLeaf();
    act(during);
    while (tree.has('/app/a')) deleteLeaf();
    act(after);
    return { tree, deleted, zxid };
  }

  it('is undone without touching any other znode', async () => {
    const property = fc.asyncProperty(histories, async (history) => {
      const { tree, deleted, zxid } = play(history);
      const existing = tree.pathsIn('/app');
      const readRevisions = () =>
        existing.map((path) => tree.znodes.tree.stat(path)).map((stat) => [stat?.mzxid, stat?.aversion]);
      const revisions = readRevisions();
      expect(await tree.undo(formatHex(zxid))).toMatchObject({ exitCode: 0 });
      expect(readRevisions()).toEqual(revisions);
      for (const [path, { data, counter }] of deleted) {
        if (existing.includes(path)) continue;
        expect(tree.znodes.text(path), path).toBe(data);
        expect(tree.counterOf(path), path).toBeGreaterThanOrEqual(counter);
      }
      const isNeeded = (path: string) => [...deleted.keys()].some((one) => one.startsWith(path));
      expect(tree.pathsIn('/app').filter((path) => !existing.includes(path) && !isNeeded(path))).toEqual([]);
    });
    await fc.assert(property, { numRuns: 60 });
  });

  it('is read alike in memory and on disk', async () => {
    const observer = { start() {}, end() {}, update() {}, warn() {} };
    const property = fc.asyncProperty(histories, async (history) => {
      const { tree, zxid } = play(history);
      const read = async (scratch: Scratch) => {
        const context = { scratch, observer, signal: new AbortController().signal };
        const past = await readDeletion(
          sourceWith(tree.files, 4096),
          { root: '/app', zxid, acceptDataLoss: false },
          context,
        );
        const records = [];
        for await (const record of past.readRecords()) records.push(record);
        scratch.close();
        return records;
      };
      expect(await read(new Scratch(2000))).toEqual(await read(new Scratch()));
    });
    await fc.assert(property, { numRuns: 60 });
  });
});
