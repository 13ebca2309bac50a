import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import {
  chooseCopy,
  describeCopy,
  listOmissions,
  mayHaveHiddenWrites,
  formatEmptySnapshot,
  readInventory,
  Stock,
  type Source,
} from '../../../src/zookeeper/files/index.js';
import { formatLog } from '../../../src/zookeeper/files/transaction-log.js';
import type { KnownHistory } from '../../../src/zookeeper/files/evidence.js';
import { OP, PacketWriter } from '../../../src/zookeeper/jute/index.js';
import {
  flipped,
  logOf,
  RESERVE_BYTES,
  snapshotOf,
  START_MS,
  stepsOf,
  type Files,
  type Step,
} from '../../support/data-files.js';

const zxid = (epoch: number, counter: number): bigint => (BigInt(epoch) << 32n) + BigInt(counter);
const EMPTY: Files = { 'snapshot.0': formatEmptySnapshot() };
const log = (first: bigint, steps: Parameters<typeof logOf>[1]): Files => ({
  [`log.${first.toString(16)}`]: logOf(first, steps),
});
const snapshot = (at: bigint, mzxid = at): Files => ({ [`snapshot.${at.toString(16)}`]: snapshotOf('', { mzxid }) });
const VERSION_CHECK = new PacketWriter().string('/').int(1).packet().subarray(4);
/** What a health check of zkd writes. */
const ONLY_SESSIONS: Step[] = [
  stepsOf(1n).open(),
  { session: 1n, type: OP.multi, writeBody: (body) => body.int(1).int(OP.check).buffer(VERSION_CHECK) },
  stepsOf(1n).close(),
];

type Member = Files | readonly [Files, Omit<Source, 'inventory'>];

async function stockOf(members: readonly Member[], known?: KnownHistory) {
  const sources = members.map(async (member, index) => {
    const [files, facts] = Array.isArray(member) ? member : [member, {}];
    const entries = Object.entries(files as Files).map(([name, content]) => ({
      name,
      content: Readable.from([content]),
    }));
    return { ...(facts as object), id: index + 1, inventory: await readInventory(Readable.from(entries)) };
  });
  return new Stock(await Promise.all(sources), known);
}

async function bestOf(members: readonly Member[], known?: KnownHistory): Promise<[number, bigint][]> {
  return chooseCopy(await stockOf(members, known)).map(({ id, state }) => [id, state.zxid]);
}

const FIRST_EPOCH: Files = { ...EMPTY, ...log(zxid(1, 1), 50) };

describe('the best copy', () => {
  it('is a newer snapshot without logs, rather than an outdated member with complete files', async () => {
    expect(await bestOf([FIRST_EPOCH, { ...EMPTY, ...snapshot(zxid(1, 900)) }])).toEqual([[2, zxid(1, 900)]]);
  });

  it('is an exact one if another reaches the same zxid', async () => {
    const members = [snapshot(zxid(1, 50), zxid(1, 55)), FIRST_EPOCH];
    expect(await bestOf(members)).toEqual([[2, zxid(1, 50)]]);
  });

  it('can be logs without a snapshot, if they start with the first transaction', async () => {
    expect(await bestOf([FIRST_EPOCH, log(zxid(1, 1), 60)])).toEqual([[2, zxid(1, 60)]]);
    expect(await bestOf([FIRST_EPOCH, log(zxid(1, 2), 60)])).toEqual([[1, zxid(1, 50)]]);
  });

  it('ends at a gap in its logs', async () => {
    const withGap = { ...EMPTY, ...log(zxid(1, 1), 10), ...log(zxid(1, 40), 100) };
    expect(await bestOf([withGap, FIRST_EPOCH])).toEqual([[2, zxid(1, 50)]]);
  });

  it('ends before a damaged transaction, even if a new epoch follows', async () => {
    const damaged = flipped(logOf(zxid(1, 1), 80), 8 * 4000);
    const [[, reached] = []] = await bestOf([{ ...EMPTY, 'log.100000001': damaged, ...log(zxid(2, 1), 5) }]);
    expect(reached).toBeGreaterThan(zxid(1, 10));
    expect(reached).toBeLessThan(zxid(1, 80));
  });

  it('uses an older snapshot if the newest is damaged', async () => {
    const damaged = { 'snapshot.100000020': flipped(snapshotOf('x'), 300) };
    expect(await bestOf([{ ...FIRST_EPOCH, ...damaged }])).toEqual([[1, zxid(1, 50)]]);
  });

  it('does not skip an epoch that another member or the record shows', async () => {
    const skipping = { ...FIRST_EPOCH, ...log(zxid(3, 1), 90) };
    const complete = { ...FIRST_EPOCH, ...log(zxid(2, 1), 5), ...log(zxid(3, 1), 2) };
    expect(await bestOf([skipping, complete])).toEqual([[2, zxid(3, 2)]]);
    expect(await bestOf([skipping], { committed: [zxid(2, 1), zxid(3, 9)] })).toEqual([[1, zxid(1, 50)]]);
  });

  it('is in the later epoch after an ordinary election, whatever a former leader had only proposed', async () => {
    const elected = { ...EMPTY, ...log(zxid(1, 1), 49), ...log(zxid(2, 1), 5) };
    expect(await bestOf([FIRST_EPOCH, elected], { committed: [zxid(2, 3)] })).toEqual([[2, zxid(2, 5)]]);
  });
});

describe('after members have restarted empty and elected a higher epoch', () => {
  const RECORDED = { committed: [zxid(1, 50)], restartedFrom: 0n };

  it.each([undefined, RECORDED])('the lower epoch wins if nothing was written since (%#)', async (known) => {
    const restarted = { ...EMPTY, ...log(zxid(2, 1), ONLY_SESSIONS) };
    expect(await bestOf([restarted, FIRST_EPOCH], known)).toEqual([[2, zxid(1, 50)]]);
  });

  it.each([undefined, RECORDED])('the histories have diverged if something was written since (%#)', async (known) => {
    const restarted = { ...EMPTY, ...log(zxid(2, 1), 3) };
    const received = snapshot(zxid(2, 2));
    expect(await bestOf([received, restarted, FIRST_EPOCH], known)).toEqual([
      [3, zxid(1, 50)],
      [2, zxid(2, 3)],
    ]);
  });

  it('the record reveals the restart if no log does', async () => {
    expect(await bestOf([snapshot(zxid(2, 2)), FIRST_EPOCH], RECORDED)).toHaveLength(2);
  });

  it('the new writes are kept if no member has the lost ones', async () => {
    expect(await bestOf([{ ...EMPTY, ...log(zxid(2, 1), 3) }, EMPTY], RECORDED)).toEqual([[1, zxid(2, 3)]]);
  });

  it('a member that has followed them still offers its earlier files', async () => {
    const restarted = { ...EMPTY, ...log(zxid(2, 1), ONLY_SESSIONS) };
    const overwritten = { ...FIRST_EPOCH, ...snapshot(zxid(2, 0), 0n), ...log(zxid(2, 1), ONLY_SESSIONS) };
    expect(await bestOf([restarted, overwritten], RECORDED)).toEqual([[2, zxid(1, 50)]]);
  });
});

it('files from before a restore have diverged from the restored data if they have later writes', async () => {
  const restored = { ...EMPTY, ...log(zxid(1, 1), 10), ...log(zxid(1001, 1), 5) };
  expect(await bestOf([restored, FIRST_EPOCH])).toHaveLength(2);
  expect(await bestOf([restored, { ...EMPTY, ...log(zxid(1, 1), 10) }])).toEqual([[1, zxid(1001, 5)]]);
});

describe('a member whose data differed from that of the majority', () => {
  it('is not chosen over one that is as recent', async () => {
    expect(await bestOf([[FIRST_EPOCH, { isSuspect: true }], FIRST_EPOCH])).toEqual([[2, zxid(1, 50)]]);
  });

  it('is offered as a choice if it has later writes', async () => {
    expect(await bestOf([[{ ...EMPTY, ...log(zxid(1, 1), 60) }, { isSuspect: true }], FIRST_EPOCH])).toHaveLength(2);
  });
});

it.each<[string, Files, bigint | undefined]>([
  ['continue it', log(zxid(1, 40), 30), zxid(1, 69)],
  ['start after a gap', log(zxid(1, 52), 30), undefined],
  ['start a new epoch, which may follow any zxid', log(zxid(2, 1), 30), undefined],
  ['are as good with their own snapshot', { ...EMPTY, ...log(zxid(1, 1), 70) }, undefined],
])('a snapshot is combined with the logs of another member only if they continue it: they %s', async (_, logs, end) => {
  const stock = await stockOf([snapshot(zxid(1, 50), zxid(1, 55)), logs]);
  const [withSnapshot, withLogs] = stock.copies;
  expect(withSnapshot && withLogs && stock.combine(withSnapshot, withLogs)[0]?.zxid).toBe(end);
});

it('the writes that a choice leaves behind include those in files that cannot be loaded', async () => {
  const stock = await stockOf([FIRST_EPOCH, log(zxid(1, 70), 10), { ...EMPTY, ...log(zxid(1, 1), 20) }]);
  const state = chooseCopy(stock)[0]?.state;
  expect(stock.copies.map((copy) => stock.findMissingWrites(state, [copy])?.last)).toEqual([
    undefined,
    zxid(1, 79),
    undefined,
  ]);
});

it.each<[Files, string]>([
  [{}, 'no data'],
  [EMPTY, 'only an empty tree'],
  [snapshot(zxid(1, 5), zxid(1, 7)), 'data up to 0x100000005, in a snapshot without logs, not exact'],
  [log(zxid(1, 5), 2), 'logs from 0x100000005 to 0x100000006, but no snapshot to apply them to'],
  [{ ...EMPTY, ...log(zxid(1, 5), 2) }, 'only an empty tree; after a gap, its files reach 0x100000006'],
])('the description of files says what they are good for (%#)', async (files, description) => {
  expect((await stockOf([files])).copies.map(describeCopy)).toEqual([description]);
});

describe('members that were emptied, and have written with the same zxids again', () => {
  const logAt = (minutes: number, first: bigint): Files => {
    const steps = [0n, 1n].map((offset) => ({
      ...stepsOf(1n).set('/app', 'value'),
      zxid: first + offset,
      timeMs: minutes * 60_000,
    }));
    return { [`log.${first.toString(16)}`]: formatLog(steps) };
  };
  const survivor = { ...EMPTY, ...logAt(1, zxid(1, 1)), ...logAt(2, zxid(2, 1)) };
  const emptied = { ...EMPTY, ...logAt(60, zxid(1, 1)) };
  const onlySnapshot = snapshot(zxid(2, 2));

  it("have the survivor's history once they have received its snapshot, and their own as another branch", async () => {
    const together = logAt(70, zxid(3, 1));
    const rejoined = { ...emptied, ...onlySnapshot, ...together };
    expect(await bestOf([rejoined, { ...survivor, ...together }])).toEqual([
      [1, zxid(3, 2)],
      [1, zxid(1, 2)],
    ]);
  });

  it('are one history, although the record has a restart after their first epoch', async () => {
    const restarted = { ...emptied, ...logAt(61, zxid(2, 1)) };
    const original = { ...EMPTY, ...logAt(1, zxid(1, 1)), ...logAt(2, zxid(1, 3)) };
    expect(await bestOf([restarted, original, emptied], { committed: [zxid(1, 1)], restartedFrom: 0n })).toEqual([
      [2, zxid(1, 4)],
      [1, zxid(2, 2)],
    ]);
  });

  it('do not let a copy without logs hide that there are two histories', async () => {
    const ahead = { ...survivor, ...logAt(3, zxid(3, 1)) };
    const best = await bestOf([ahead, { ...emptied, ...logAt(61, zxid(2, 1)) }, snapshot(zxid(3, 2))]);
    expect(best.map(([id]) => id)).toEqual([1, 2]);
  });
});

describe('a tail of writes that the next epoch has left out', () => {
  // These transactions are one second apart.
  const continued = { ...EMPTY, ...log(zxid(1, 1), 10), ...log(zxid(2, 1), 5) };
  const withTail = (count: number): Files => ({ ...EMPTY, ...log(zxid(1, 1), 10 + count) });
  const rejoined = (count: number): Files => ({ ...withTail(count), ...snapshot(zxid(2, 5)), ...log(zxid(2, 6), 20) });

  const selectFromSecond = (stock: Stock, selector?: bigint): bigint | undefined => {
    const [, server] = stock.copies;
    return server && chooseCopy(stock, { named: { server, selector } })[0]?.state.zxid;
  };

  it('is skipped after a failover, but is counted and can be chosen', async () => {
    const stock = await stockOf([continued, rejoined(3)]);
    const [best, ...others] = chooseCopy(stock);
    expect([best?.id, best?.state.zxid, others]).toEqual([2, zxid(2, 25), []]);
    expect(listOmissions(stock, best?.state)).toMatchObject([{ kind: 'dropped', writes: { count: 3 } }]);
    const select = (selector?: bigint) => selectFromSecond(stock, selector);
    expect([undefined, zxid(1, 13), zxid(2, 7), zxid(2, 99), 0x999n].map(select)).toEqual([
      zxid(2, 25),
      zxid(1, 13),
      zxid(2, 25),
      undefined,
      undefined,
    ]);
  });

  it('is counted with its first change of an ACL, although a snapshot of an empty epoch does not show that', async () => {
    const tail = log(zxid(1, 11), [stepsOf(1n).readOnly('/app'), stepsOf(1n).set('/app', 'dropped')]);
    const oldLeader = { ...withTail(0), ...tail, ...snapshot(zxid(2, 0), zxid(1, 10)) };
    const stock = await stockOf([{ ...withTail(0), ...log(zxid(3, 1), 5) }, oldLeader]);
    const omissions = listOmissions(stock, stock.copies[0]?.state);
    expect(omissions).toMatchObject([{ kind: 'dropped', writes: { count: 2, logged: { first: zxid(1, 11) } } }]);
  });

  it('is what the bare name of a server selects if the server has nothing later', async () => {
    const stock = await stockOf([continued, withTail(3)]);
    expect(selectFromSecond(stock)).toBe(zxid(1, 13));
  });

  it.each<[string, Member]>([
    ['an observer has logged it', [withTail(1), { isObserver: true }]],
    ['it spans more than a minute', rejoined(62)],
    ['it spans more than three times the syncLimit', [rejoined(5), { syncLimitMs: 1000 }]],
    ['the server has written a snapshot in the middle of it', { ...withTail(3), ...snapshot(zxid(1, 12)) }],
    ['only a snapshot has it', snapshot(zxid(1, 12))],
  ])('lets the user choose if %s', async (_, member) => {
    expect(await bestOf([continued, member])).toHaveLength(2);
  });

  it('lets the user choose if the record has it, and no later epoch', async () => {
    expect(await bestOf([continued, withTail(3)], { committed: [zxid(1, 12)] })).toHaveLength(2);
  });

  it('is not replayed if the snapshot that replaced it is damaged', async () => {
    const damaged = { 'snapshot.200000000': flipped(snapshotOf('x'), 300) };
    const leader = { ...continued, ...snapshot(zxid(2, 3)) };
    const stock = await stockOf([leader, { ...withTail(3), ...damaged, ...log(zxid(2, 1), 20) }]);
    expect(stock.copies[1]?.state?.zxid).toBe(zxid(1, 13));
    expect(chooseCopy(stock, { combines: 'always' })).toMatchObject([{ state: { zxid: zxid(2, 20) } }]);
  });

  it('is not offered again after a recovery has chosen the other branch', async () => {
    expect(await bestOf([continued, { ...rejoined(100), ...log(zxid(1002, 1), 1) }])).toEqual([[2, zxid(1002, 1)]]);
    expect(await bestOf([continued, { ...rejoined(100), ...snapshot(zxid(1002, 1), zxid(2, 25)) }])).toHaveLength(2);
  });

  it('is mentioned and can be chosen although no other server shows whether it was left out', async () => {
    const stock = await stockOf([{}, rejoined(3)]);
    expect(stock.copies.map(describeCopy)[1]).toContain('possibly another branch up to the write 0x10000000d');
    const selected = [undefined, zxid(1, 13), zxid(1, 12)].map((selector) => selectFromSecond(stock, selector));
    expect(selected).toEqual([zxid(2, 25), zxid(1, 13), undefined]);
  });

  it('is not invented by a server whose received snapshot was purged', async () => {
    const purged = { ...log(zxid(1, 1), 10), ...log(zxid(2, 1), 50), ...snapshot(zxid(2, 40)) };
    expect(await bestOf([purged, withTail(200)])).toEqual([[1, zxid(2, 50)]]);
  });
});

it.each<[string, Files, boolean]>([
  ['continue the state', { ...snapshot(zxid(1, 55)), ...log(zxid(1, 45), 20) }, true],
  ['start after a purge', { ...snapshot(zxid(1, 75)), ...log(zxid(1, 70), 14) }, false],
])(
  'the number of missing writes is complete only if the logs have all of them: they %s',
  async (_, files, isCountComplete) => {
    const stock = await stockOf([FIRST_EPOCH, files]);
    expect(listOmissions(stock, stock.copies[0]?.state)).toMatchObject([{ writes: { count: 14, isCountComplete } }]);
  },
);

describe('a server with damaged or missing files', () => {
  const damagedSnapshot = (at: bigint): Files => ({ [`snapshot.${at.toString(16)}`]: flipped(snapshotOf('x'), 300) });

  /** Returns a log of epoch 1 in which the record with the counter `damaged` is damaged. */
  function damagedLog(first: number, last: number, damaged: number): Files {
    const content = logOf(zxid(1, first), last - first + 1);
    const recordEnd = logOf(zxid(1, first), damaged - first + 1).length - RESERVE_BYTES;
    return { [`log.${zxid(1, first).toString(16)}`]: flipped(content, 8 * (recordEnd - 3)) };
  }

  /** Compares the files with a state that ends at the transaction 50 of epoch 1. */
  async function mayHideWrites(files: Files): Promise<boolean> {
    const stock = await stockOf([FIRST_EPOCH, files]);
    const [chosen, damaged = expect.unreachable()] = stock.copies;
    return mayHaveHiddenWrites(stock, chosen?.state, damaged);
  }

  it.each<[string, Files]>([
    ['a snapshot after the chosen state is damaged', { ...FIRST_EPOCH, ...damagedSnapshot(zxid(1, 51)) }],
    ['it has a snapshot with data, but no logs', snapshot(zxid(1, 40))],
    ['the end of its last log is damaged', { ...EMPTY, ...damagedLog(1, 40, 40) }],
    ['a record after the chosen state is damaged', { ...EMPTY, ...damagedLog(1, 60, 51) }],
  ])('may have had more writes if %s', async (_, files) => {
    expect(await mayHideWrites(files)).toBe(true);
  });

  it.each<[string, Files]>([
    ['the damaged snapshot is that of the chosen state', { ...FIRST_EPOCH, ...damagedSnapshot(zxid(1, 50)) }],
    ['its snapshot after the chosen state is intact', { ...FIRST_EPOCH, ...snapshot(zxid(1, 51), zxid(1, 50)) }],
    ['it has no logs, and only an empty snapshot', EMPTY],
    ['the chosen state has the damaged record', { ...EMPTY, ...damagedLog(1, 60, 50) }],
    ['the chosen state has the damaged end of an earlier log', { ...damagedLog(1, 40, 40), ...log(zxid(1, 41), 10) }],
  ])('hides no writes if %s', async (_, files) => {
    expect(await mayHideWrites(files)).toBe(false);
  });

  it('has "at least" its logged writes if a later snapshot is damaged', async () => {
    const stock = await stockOf([FIRST_EPOCH, { ...EMPTY, ...log(zxid(1, 1), 60), ...damagedSnapshot(zxid(1, 70)) }]);
    const omissions = listOmissions(stock, stock.copies[0]?.state);
    expect(omissions).toMatchObject([{ kind: 'lost', writes: { count: 10, isCountComplete: false } }]);
  });
});

describe('a snapshot without logs', () => {
  const modifiedAt = (mzxid: bigint, mtime: number): Files => ({
    [`snapshot.${mzxid.toString(16)}`]: snapshotOf('', { mzxid, mtime }),
  });

  it('belongs to a log that has its last write at the same time', async () => {
    expect(await bestOf([modifiedAt(zxid(1, 30), START_MS + 30_000), FIRST_EPOCH])).toEqual([[2, zxid(1, 50)]]);
  });

  it.each([
    ['a log that has passed its zxid', 30, FIRST_EPOCH],
    ['a log that has not reached its zxid', 90, FIRST_EPOCH],
    ['a snapshot with a lower zxid', 90, modifiedAt(zxid(1, 30), START_MS)],
  ])('is another history if it is older than %s', async (_, counter, other) => {
    expect(await bestOf([modifiedAt(zxid(1, counter), START_MS - 60_000), other])).toHaveLength(2);
  });
});
