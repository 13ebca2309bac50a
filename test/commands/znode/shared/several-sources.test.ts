import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { groupLocations, isSingleServer } from '../../../../src/operations/data/sources/group-locations.js';
import { formatEmptySnapshot } from '../../../../src/zookeeper/files/index.js';
import { flipped, logOf, snapshotOf, START_MS, stepsOf, writeFolder, type Files } from '../../../support/data-files.js';
import { useFolder } from '../../../support/worlds/backup-world.js';
import { createZnodeWorld } from '../../../support/worlds/znode-world.js';

const inFolder = useFolder();
const { create, set, open, close } = stepsOf(1n);

const EMPTY: Files = { 'snapshot.0': formatEmptySnapshot() };
/** Returns a log of the first epoch that creates `/app`, and sets it to the counter of each later zxid. */
const logUpTo = (last: number): Buffer =>
  logOf(0x1_0000_0001n, [
    create('/app'),
    ...Array.from({ length: last - 1 }, (_, index) => set('/app', `${index + 2}`)),
  ]);
const logs = (last: number): Files => ({ 'log.100000001': logUpTo(last) });
const server = (last: number): Files => ({ ...EMPTY, ...logs(last) });
const RESTARTED_IDLE: Files = { ...EMPTY, 'log.200000001': logOf(0x2_0000_0001n, [open(), close()]) };
const RESTARTED_BUSY: Files = { ...EMPTY, 'log.200000001': logOf(0x2_0000_0001n, [create('/app', 'new')]) };
/** A server that has its own files, and has then followed a leader that had restarted empty. */
const OVERWRITTEN: Files = { ...RESTARTED_IDLE, ...server(5), 'snapshot.200000000': formatEmptySnapshot() };

let folders = 0;
const folderWith = (files: Files): Promise<string> => writeFolder(inFolder(`server-${(folders += 1)}`), files);

async function flagsOf(...locations: Files[]): Promise<string[]> {
  const paths = await Promise.all(locations.map(folderWith));
  return paths.flatMap((path) => ['--from-dir', path]);
}

async function restore(flags: readonly string[]) {
  const { exitCode, stdout, stderr } = await createZnodeWorld().run('restore', [
    '/app',
    '--dry-run',
    '--json',
    ...flags,
  ]);
  return { exitCode, stderr, ...(JSON.parse(stdout) as { zxid?: string; error?: ReportedError }) };
}

interface ReportedError {
  readonly message: string;
  readonly details: { readonly choices: string[] };
}

describe('of several servers, a restore uses', () => {
  it.each<[string, Files[]]>([
    ['the first, if it is the best', [server(5), server(3)]],
    ['one in the middle', [server(3), server(5), server(4)]],
    ['the best pair of neighbours', [EMPTY, logs(5), EMPTY, logs(3)]],
    ['the best pair if all logs come last', [EMPTY, EMPTY, logs(5), logs(3)]],
    ['logs without a snapshot', [server(3), logs(5), { myid: Buffer.from('3') }]],
    ['a lower epoch than that of a server that restarted empty', [server(5), RESTARTED_IDLE]],
    ['the older files of a server that has followed an empty leader', [RESTARTED_IDLE, OVERWRITTEN]],
    ['an intact server rather than a damaged one', [{ ...EMPTY, 'log.100000001': damagedAfter(5) }, server(5)]],
  ])('%s', async (_title, locations) => {
    expect(await restore(await flagsOf(...locations))).toMatchObject({ exitCode: 0, zxid: '0x100000005' });
  });

  it('the best one, and names the writes that it is missing', async () => {
    const flags = await flagsOf(server(5), { ...server(3), 'log.100000008': logOf(0x1_0000_0008n, 2) });
    const { stderr } = await restore(flags);
    expect(stderr).toContain(`Using --from-dir ${flags[1]}`);
    expect(stderr).toMatch(/has at least 2 writes .*0x100000009/);
  });

  it("one's snapshot with another's logs, which needs consent only if both servers are damaged", async () => {
    const snapshot = { 'snapshot.100000004': snapshotOf('', { mzxid: 0x1_0000_0004n }) };
    const log = logOf(0x1_0000_0005n, 5);
    const damaged = flipped(log, 8 * log.indexOf(String(0x1_0000_0008n)));
    const restoreWith = async (own: Buffer, other: Buffer) =>
      restore(
        await flagsOf(
          { ...snapshot, 'log.100000001': own },
          { 'snapshot.0': Buffer.from('ZKSN'), 'log.100000005': other },
        ),
      );
    expect(await restoreWith(damagedAfter(4), log)).toMatchObject({ exitCode: 0, zxid: '0x100000009' });
    expect(await restoreWith(logUpTo(4), damaged)).toMatchObject({ exitCode: 0, zxid: '0x100000007' });
    expect(await restoreWith(damagedAfter(4), damaged)).toMatchObject({ exitCode: 12 });
  });

  it('none if the histories have diverged, and each choice opens one history', async () => {
    const { exitCode, error } = await restore(await flagsOf(OVERWRITTEN, RESTARTED_BUSY, server(2)));
    expect(exitCode).toBe(12);
    const results = await Promise.all((error?.details.choices ?? []).map((choice) => restore(choice.split(' '))));
    expect(results.map(({ zxid }) => zxid)).toEqual(['0x100000005', '0x200000001']);
  });

  it('none if they are in one location, and marks the best', async () => {
    const root = inFolder('all');
    for (const [name, last] of Object.entries({ a: 3, b: 5 })) {
      await writeFolder(join(root, name, 'data'), EMPTY);
      await writeFolder(join(root, name, 'logs'), logs(last));
    }
    const { exitCode, error } = await restore(['--from-dir', root]);
    expect(exitCode).toBe(2);
    expect(error?.message).toMatch(/b\/data --from-dir \S+b\/logs: data up to 0x100000005 .*\(the best\)$/);
  });
});

function damagedAfter(last: number): Buffer {
  const reserve = 200;
  return flipped(logUpTo(last + 3), 8 * (logUpTo(last).length - reserve + 30));
}

it('the history is that of the best server, even if only logs are passed', async () => {
  const purged = (count: number): Files => ({ 'log.100000005': logOf(0x1_0000_0005n, count) });
  const { stderr } = await createZnodeWorld().run('history', ['/app', ...(await flagsOf(purged(4), purged(2)))]);
  expect(stderr).toContain('4 changes');
});

describe('a single server', () => {
  it.each<Record<string, Buffer>>([{}, { 'snapshot.0': flipped(formatEmptySnapshot(), 300) }])(
    'needs no intact snapshot if its logs start with the first transaction (%#)',
    async (snapshots) => {
      expect(await restore(await flagsOf({ ...snapshots, ...logs(5) }))).toMatchObject({ zxid: '0x100000005' });
    },
  );

  it('is reported as not exact if it has only a snapshot', async () => {
    const flags = await flagsOf({ 'snapshot.5': snapshotOf('x') });
    expect(await restore(flags)).toMatchObject({ exitCode: 2 });
    expect((await restore([...flags, ...flags])).stderr).toContain('A snapshot alone is not exact');
  });

  it('can be opened at an older snapshot that no log follows', async () => {
    const flags = await flagsOf({ 'snapshot.100000005': snapshotOf('x'), 'snapshot.200000000': formatEmptySnapshot() });
    expect(await restore([...flags, ...flags, '--before', '0x100000006'])).toMatchObject({ zxid: '0x100000005' });
  });
});

describe('locations', () => {
  /** In a word, `s` stands for snapshots, `l` for logs, and `c` for an entire container. */
  const parse = (words: string) =>
    words.split(' ').map((word) => ({
      hasSnapshots: word.includes('s'),
      hasLogs: word.includes('l'),
      isEntireServer: word.includes('c'),
    }));

  it.each(['s l', 'l s', 'sl l', 's sl', 'sl -', 'cs cl', 'csl l'])('"%s" are those of one server', (words) => {
    expect(isSingleServer(parse(words))).toBe(true);
  });

  it.each(['sl sl', 'l l', 's s', 'csl c', 'cs csl', 'csl cl'])('"%s" are those of two servers', (words) => {
    expect(isSingleServer(parse(words))).toBe(false);
  });

  it('are paired although one is empty, but not if one is missing', () => {
    expect(groupLocations(parse('- l s l'))).toEqual([parse('- l'), parse('s l')]);
    expect(groupLocations(parse('s s l'))).toBeUndefined();
  });
});

describe('a restore from snapshots and separate logs', () => {
  const changedAt = (second: number): Buffer => snapshotOf('', { mtime: START_MS + 1000 * second });

  it.each([
    ['that starts a later epoch', 'snapshot.200000000', changedAt(0)],
    ['with a zxid that was used again', 'snapshot.100000003', changedAt(60)],
  ])('warns about a snapshot %s', async (_title, name, snapshot) => {
    const { exitCode, stderr } = await restore(await flagsOf({ ...EMPTY, [name]: snapshot }, logs(5)));
    expect(exitCode).toBe(0);
    expect(stderr).toContain(`${name} does not match the transaction logs`);
  });

  it('warns although it then rejects the data as incomplete', async () => {
    const snapshot = snapshotOf('', { mzxid: 0x1_0000_0009n });
    const { exitCode, stderr } = await restore(await flagsOf({ 'snapshot.100000008': snapshot }, logs(5)));
    expect(exitCode).toBe(12);
    expect(stderr).toContain('does not match the transaction logs');
  });

  it('works despite an unknown type of transaction before the snapshot', async () => {
    const log = logOf(0x1_0000_0001n, [{ session: 1n, type: 999 }, create('/app'), set('/app', '3')]);
    const flags = await flagsOf({ 'snapshot.100000002': changedAt(2) }, { 'log.100000001': log });
    expect(await restore(flags)).toMatchObject({ exitCode: 0, zxid: '0x100000003' });
  });

  it.each([3, 5])('does not warn about a snapshot after transaction %i of 5', async (last) => {
    const { exitCode, stderr } = await restore(
      await flagsOf({ [`snapshot.10000000${last}`]: changedAt(last) }, logs(5)),
    );
    expect(exitCode).toBe(0);
    expect(stderr).not.toContain('does not match');
  });
});
