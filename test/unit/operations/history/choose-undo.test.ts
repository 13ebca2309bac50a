import { describe, expect, it } from 'vitest';
import { formatLog } from '../../../../src/zookeeper/files/transaction-log.js';
import { chooseUndo, History } from '../../../../src/operations/history/index.js';
import { parseLogPoint } from '../../../../src/operations/data/index.js';
import { renderUndo } from '../../../../src/cli/render/undo/undo.js';
import { snapshotOf, sourceWith, START_MS, stepsOf, type Step } from '../../../support/data-files.js';

const app = stepsOf(0xan);
const admin = stepsOf(0xbn);
const other = stepsOf(0xcn);
const HOUR = 3_600_000;
const JOBS = ['/app/jobs/a', '/app/jobs/b', '/app/jobs/c', '/app/jobs/d'];
const QUEUE = [1, 2, 3, 4].map((number) => `/app/jobs/n-000000000${number}`);
const build = (jobs = JOBS): Step[] => ['/app/jobs', ...jobs].map((path) => app.create(path));
const remove = (paths: readonly string[], by = admin): Step[] => paths.map((path) => by.delete(path));
const churn = (...paths: string[]): Step[] => paths.flatMap((path) => [app.create(path), app.delete(path)]);

/** A step, a pause in milliseconds, or an event. `here` is the expected restore point. */
type Item = Step | number | 'here' | 'gap' | 'election' | 'since';

/** Returns the advice, with the zxid after `here` replaced by HERE. */
async function adviceFor(items: readonly Item[], snapshotName = 'snapshot.0') {
  const transactions = [];
  const marks = new Map<string, string>();
  let zxid = 1n;
  let timeMs = START_MS;
  for (const item of [app.open(), admin.open(), other.open(), ...items]) {
    if (typeof item === 'number') timeMs += item;
    else if (typeof item === 'object') transactions.push({ ...item, zxid: zxid++, timeMs });
    else if (item === 'election') zxid = (1n << 32n) + 1n;
    else if (item === 'gap') zxid += 1n;
    else marks.set(item, `0x${zxid.toString(16)}`);
  }
  const since = marks.get('since');
  const history = new History({ path: '/app', recursive: true, since: since ? parseLogPoint(since) : undefined });
  const source = sourceWith({ [snapshotName]: snapshotOf(''), 'log.1': formatLog(transactions) });
  for await (const entries of history.read(source, () => undefined)) expect(entries).not.toEqual([]);
  const choice = chooseUndo(history.deletions);
  const { notes = [], next } = choice ? renderUndo(choice, { path: '/app', fileFlags: [], owners: new Map() }) : {};
  const marked = (text: string): string => text.replaceAll(new RegExp(`${marks.get('here')}\\b`, 'g'), 'HERE');
  return { notes: marked(notes.join('\n')), next: next && marked(String(next)) };
}

const START = remove(JOBS.slice(0, 2));
const REST = remove([...JOBS.slice(2), '/app/jobs']);
const RESTORE = 'zkd znode restore /app --deleted --before HERE';

describe('the suggested restore', () => {
  it.each<[string, Item[]]>([
    ['the application writes in between', ['here', ...START, app.set('/app', 'x'), ...REST]],
    ['the same session writes in between', ['here', ...START, admin.set('/app', 'x'), ...REST]],
    ['the application creates and deletes znodes', [...churn('/app/s'), 'here', ...START, ...churn('/app/t'), ...REST]],
    ['the application continues afterwards', ['here', ...START, ...REST, ...churn('/app/t')]],
    ['the application recreates a part', ['here', ...START, ...REST, ...build(JOBS.slice(3))]],
    ['an election interrupts it', ['here', ...START, 'election', 90_000, ...REST]],
    ['a request is slow', ['here', ...START, 2000, ...REST]],
    ['--since starts in the middle of it', ['here', ...START, 'since', ...REST]],
    ['the session deleted something an hour earlier', [admin.delete('/app/old'), HOUR, 'here', ...START, ...REST]],
    ['the tree was deleted and rebuilt before', [...START, ...REST, 61_000, ...build(), 'here', ...START, ...REST]],
    ['--since excludes the deletion of another tree', [other.delete('/app/old'), 'since', 'here', ...START, ...REST]],
    ['a single znode is deleted', ['here', admin.delete('/app/jobs/a')]],
    [
      'a lock is released afterwards',
      [other.create('/app/lock', '', true), 'here', ...START, ...REST, other.delete('/app/lock')],
    ],
  ])('goes back to the first deletion if %s', async (_, items) => {
    expect((await adviceFor([...build(), ...items])).next).toBe(RESTORE);
  });

  it('is among the choices for a loop of commands that each have their own session', async () => {
    const trees = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => [`/app/${name}`, `/app/${name}/child`]);
    const loop = trees.flatMap((paths, index) => remove(paths.toReversed(), stepsOf(BigInt(100 + index))));
    const { notes } = await adviceFor([...trees.flat().map((path) => app.create(path)), 'here', ...loop]);
    expect(notes).toContain(RESTORE);
    expect(notes).toContain('not listed: 2');
  });

  it('includes the znodes that were created while the deletion ran', async () => {
    const late = [app.create('/app/jobs/e'), admin.delete('/app/jobs/e')];
    const { notes, next } = await adviceFor([...build(), 'here', ...START, ...late, ...REST]);
    expect(next).toBe(RESTORE);
    expect(notes).toMatch(/0xb deleted 6 znodes, including \/app\/jobs, at HERE/);
  });

  it.each<[string, Item[]]>([
    ['a consumer empties a queue', [...build(QUEUE), ...remove(QUEUE, other)]],
    ['the application keeps replacing znodes', churn('/app/a', '/app/b', '/app/c')],
    ['the application replaces znodes slowly', ['a', 'b', 'c'].flatMap((name) => [...churn(`/app/${name}`), HOUR])],
    ['the deletion is before the period', [...build(), ...START, ...REST, 'since', app.set('/app', 'x')]],
  ])('is missing if %s', async (_, items) => {
    expect(await adviceFor(items)).toEqual({ notes: '', next: undefined });
  });

  it.each<[string, Item[]]>([
    ['another session finishes the deletion', [...build(), 'here', ...remove(JOBS.slice(0, 2), other), ...REST]],
    [
      'another session finishes the deletion of a queue',
      [...build(QUEUE), 'here', ...remove(QUEUE.slice(0, 2), other), ...remove([...QUEUE.slice(2), '/app/jobs'])],
    ],
    ['another session deletes a part meanwhile', [...build(), 'here', ...START, other.delete('/app/old'), ...REST]],
    ['the session pauses for minutes', [...build(), 'here', ...START, 120_000, ...REST]],
    [
      'the session has deleted a znode seconds before',
      [...build(), admin.delete('/app/old'), 10_000, 'here', ...START, ...REST],
    ],
    ['the session writes to the tree meanwhile', [...build(), 'here', ...START, admin.set('/app/jobs', 'x'), ...REST]],
    ['a smaller deletion follows', [...build(), ...START, ...REST, HOUR, 'here', other.delete('/app/config')]],
    [
      'a restored znode is deleted again',
      [...build(), ...START, ...REST, ...build(), 'here', other.delete('/app/jobs/a')],
    ],
    ['most znodes are newer than its start', [admin.delete('/app/old'), ...build(), 'here', ...START, ...REST]],
  ])('is one of several if %s', async (_, items) => {
    const { notes, next } = await adviceFor(items);
    expect(next).toBeUndefined();
    expect(notes).toContain(RESTORE);
    expect(notes.match(/--before/g)).toHaveLength(2);
  });

  it('comes with a warning if the deletion may have started in a gap', async () => {
    const { notes, next } = await adviceFor([...build(), 'gap', 'here', ...REST], 'snapshot.9');
    expect(next).toBeUndefined();
    expect(notes).toContain(`may have started earlier, where the logs are missing.\nTo undo the part that is known`);
  });

  it('is missing if no snapshot precedes the deletion', async () => {
    const { notes, next } = await adviceFor([...build(), ...START, ...REST], 'snapshot.b');
    expect([next, notes]).toEqual([undefined, expect.stringContaining('No snapshot is old enough')]);
  });
});

it('a deletion below a chroot names its last znode relative to that chroot', async () => {
  const transactions = remove(['/app/jobs']).map((step) => ({ ...step, zxid: 1n, timeMs: START_MS }));
  const history = new History({ path: '/jobs', chroot: '/app', recursive: true });
  const source = sourceWith({ 'snapshot.0': snapshotOf(''), 'log.1': formatLog(transactions) });
  for await (const entries of history.read(source, () => undefined)) expect(entries).toMatchObject([{ path: '/jobs' }]);
  expect(history.deletions).toMatchObject([{ lastPath: '/jobs' }]);
});
