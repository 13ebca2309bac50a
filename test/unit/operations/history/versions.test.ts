/** The versions of a znode and the deleted trees below it, as they are read from snapshots and logs. */
import { describe, expect, it } from 'vitest';
import { findDeletionOf, VersionReader } from '../../../../src/operations/history/index.js';
import { showValue } from '../../../../src/ui/past-changes.js';
import { OP } from '../../../../src/zookeeper/jute/index.js';
import { logOf, snapshotOf, sourceWith, stepsOf, type Files, type Step } from '../../../support/data-files.js';

const { create, set, multi, readOnly: open, delete: remove } = stepsOf(1n);
const other = stepsOf(2n);
const close = (path: string): Step => ({
  session: 1n,
  type: OP.setAcl,
  writeBody: (body) => body.string(path).int(1).int(31).string('ip').string('10.0.0.1').int(1),
});

const filesOf = (steps: readonly Step[]): Files => ({ 'snapshot.0': snapshotOf('first'), 'log.1': logOf(1n, steps) });
const read = (path: string, files: Files) => new VersionReader(path).read(sourceWith(files, 65_536), () => undefined);

/** Returns each change of the data as the web UI shows it, the oldest first. */
async function listValues(path: string, files: Files, showsSecrets = false): Promise<string[]> {
  const { changes } = await read(path, files);
  return changes.toReversed().flatMap(({ data }) => {
    const sides = [data?.before, data?.after].map((value) => {
      const shown = value && showValue(path, value, { showsSecrets, isHiddenNow: false }, 100);
      return shown?.state === 'text' ? shown.text : `(${shown?.state ?? 'none'})`;
    });
    return data ? [sides.join(' > ')] : [];
  });
}

async function listDeleted(steps: readonly Step[]): Promise<string[]> {
  const { changes } = await read('/app', filesOf(steps));
  return changes.filter(({ type }) => type === 'deleted').map(({ path, deletedCount }) => `${path} ${deletedCount}`);
}

describe('the versions of a znode', () => {
  it('start with the value in the snapshot, and continue after a deletion', async () => {
    const files = filesOf([set('/app', 'second'), remove('/app'), create('/app', 'third')]);
    expect(await listValues('/app', files)).toEqual(['first > second', 'second > (none)', '(none) > third']);
  });

  it('do not take the value of a later snapshot for an earlier one', async () => {
    const log = logOf(5n, [set('/app', 'a'), set('/app', 'b'), set('/app', 'c')]);
    const files = { 'snapshot.6': snapshotOf('b', { mzxid: 6n }), 'log.5': log };
    expect(await listValues('/app', files)).toEqual(['(unknown) > a', 'a > b', 'b > c']);
  });

  it('mark the changes of a transaction that has created an ephemeral znode', async () => {
    const elect = (step: Step): Step => multi(create('/leader', '', true), step);
    const steps = [create('/app/job'), set('/app', '1'), elect(set('/app', '2')), elect(remove('/app/job'))];
    const { changes } = await read('/app', filesOf(steps));
    expect(changes.map(({ createsEphemeral }) => createsEphemeral)).toEqual([true, true, false]);
  });

  it('are limited to the latest', async () => {
    const { changes, isTruncated } = await read('/app', { 'log.1': logOf(1n, 101) });
    expect([changes.length, changes[0]?.zxid, isTruncated]).toEqual([100, 101n, true]);
  });
});

describe('a past value', () => {
  it.each(['/', '/app', '/app/key'])('is hidden if %s was closed at any time while it was current', async (path) => {
    const steps = [create('/app/key', 'a'), set('/app/key', 'b'), close(path), open(path), set('/app/key', 'c')];
    expect(await listValues('/app/key', filesOf(steps))).toEqual(['(none) > a', 'a > (secret)', '(secret) > c']);
    expect(await listValues('/app/key', filesOf(steps), true)).toEqual(['(none) > a', 'a > b', 'b > c']);
  });

  it('is hidden if its znode was closed when it was deleted', async () => {
    const steps = [set('/app', 'b'), close('/app'), remove('/app'), create('/app', 'c')];
    const expected = ['(secret) > (secret)', '(secret) > (none)', '(none) > c'];
    expect(await listValues('/app', filesOf(steps))).toEqual(expected);
  });

  it('is hidden if no snapshot has the ACLs of the ancestors', async () => {
    const files = { 'log.5': logOf(5n, [create('/app/key', 'a')]) };
    expect(await listValues('/app/key', files)).toEqual(['(none) > (unverified)']);
  });

  it('is hidden if the ACL of an ancestor was replaced before the first snapshot', async () => {
    const log = logOf(5n, [create('/app/key', 'a'), open('/app'), set('/app', '')]);
    const files = { 'snapshot.7': snapshotOf('', { mzxid: 7n }), 'log.5': log };
    expect(await listValues('/app/key', files)).toEqual(['(none) > (unverified)']);
  });

  it('is hidden on both sides of a gap in the logs', async () => {
    const files = { ...filesOf([set('/app', 'a')]), 'log.9': logOf(9n, [set('/app', 'b')]) };
    expect(await listValues('/app', files)).toEqual(['(unverified) > (unverified)', '(unknown) > (unverified)']);
  });
});

describe('the deleted trees', () => {
  it('list a recursive delete once, and an earlier delete of another session separately', async () => {
    const steps = [other.delete('/app/a/old'), ...['/app/a/b/c', '/app/a/b', '/app/x', '/app/a'].map(remove)];
    expect(await listDeleted(steps)).toEqual(['/app/a 3', '/app/x 1', '/app/a/old 1']);
  });

  it('keep a deletion that a large recursive delete follows', async () => {
    const children = Array.from({ length: 300 }, (_, index) => remove(`/app/large/${index}`));
    expect(await listDeleted([remove('/app/x'), ...children, remove('/app/large')])).toEqual([
      '/app/large 301',
      '/app/x 1',
    ]);
  });

  it('leave out ephemeral znodes', async () => {
    expect(await listDeleted([create('/app/lock', '', true), remove('/app/lock')])).toEqual([]);
  });
});

describe('the undo point of a deleted tree', () => {
  it('is the start of its own deletion, even if the session has deleted a larger tree there before', async () => {
    const large = [create('/t'), create('/t/a'), create('/t/b'), remove('/t/a'), remove('/t/b'), remove('/t')];
    const source = sourceWith(filesOf([...large, create('/t'), create('/t/c'), remove('/t/c'), remove('/t')]));
    const deletions = [await findDeletionOf(source, '/t', 6n), await findDeletionOf(source, '/t', 10n)];
    expect(deletions).toMatchObject([{ starts: [{ zxid: 4n }] }, { first: { zxid: 9n } }]);
  });
});
