import { buffer } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import { createRestoreLog } from '../../../../src/zookeeper/files/restore-log.js';
import { formatLog, LogReader } from '../../../../src/zookeeper/files/transaction-log.js';
import { parseLogPoint, type DataSource } from '../../../../src/operations/data/index.js';
import { loadData } from '../../../../src/operations/data/load-data.js';
import { DataRequirements } from '../../../../src/operations/backup/required-settings.js';
import { readTransactionLogs } from '../../../../src/operations/data/read-logs.js';
import { combineMembers } from '../../../../src/operations/data/sources/combine-members.js';
import { SILENT_PROGRESS } from '../../../../src/cli/terminal/progress.js';
import { OP, type PacketWriter } from '../../../../src/zookeeper/jute/index.js';
import { flipped, RESERVE_BYTES, snapshotOf, sourceWith, START_MS, type Files } from '../../../support/data-files.js';
import { failureOf } from '../../../support/failure-of.js';

/** Zxids are written as EPOCH.COUNTER. */
function zxid(text: string): bigint {
  const [epoch = 0n, counter = 0n] = text.split('.').map(BigInt);
  return (epoch << 32n) + counter;
}
const textOf = (value: bigint): string => `${value >> 32n}.${BigInt.asUintN(32, value)}`;
const hex = (text: string): string => zxid(text).toString(16);
const timeOf = (text: string): number =>
  START_MS + Number(zxid(text) >> 32n) * 100_000 + Number(BigInt.asUintN(32, zxid(text))) * 1000;

/** Takes zxids separated by spaces, each with an optional `=DIGEST`. All transactions open a session. */
function log(words: string): Files {
  const transactions = words.split(' ').map((word) => {
    const [at = '', digest] = word.split('=');
    const writeBody = (body: PacketWriter) => (digest ? body.int(1).int(2).long(BigInt(digest)) : body.int(1));
    return { session: zxid(at), zxid: zxid(at), timeMs: timeOf(at), type: OP.open, writeBody };
  });
  const content = Buffer.concat([formatLog(transactions), Buffer.alloc(RESERVE_BYTES)]);
  return { [`log.${transactions[0]?.zxid.toString(16)}`]: content };
}
const snapshot = (at: string, reach = 0n): Files => ({ [`snapshot.${hex(at)}`]: snapshotOf('', { mzxid: reach }) });
const server = (...parts: Files[]): DataSource => sourceWith(Object.assign({}, ...parts) as Files);
const member = (...parts: Files[]): DataSource => server(snapshot('0.0'), ...parts);
const ensemble = (until: string, ...members: DataSource[]): DataSource =>
  combineMembers(members, { zxid: zxid(until), timeMs: timeOf(until) }, { warn() {} });

/** Returns the zxids, with the kind of each fault at its position. */
async function read(source: DataSource): Promise<string> {
  const words: string[] = [];
  for await (const { fault, transactions } of readTransactionLogs(source))
    words.push(...(fault ? [fault.kind] : []), ...transactions.map((transaction) => textOf(transaction.zxid)));
  return words.join(' ');
}

function load(source: DataSource, before?: string) {
  const request = { acceptDataLoss: false, before: before === undefined ? undefined : parseLogPoint(before) };
  const context = { observer: { ...SILENT_PROGRESS, warn() {} }, signal: new AbortController().signal };
  return loadData(source, request, () => new DataRequirements(), context);
}
const justBefore = (at: string): string => new Date(timeOf(at) - 500).toISOString();

const ALL = '1.1 1.2 1.3 2.1 2.2 2.3';
const complete = member(log('1.1 1.2 1.3'), log('2.1 2.2 2.3'));

describe("an ensemble's logs", () => {
  it.each([
    ['missed changes within an epoch', member(log('1.1 1.2 1.3 2.1'), snapshot('2.2'), log('2.3'))],
    ['missed the end of an epoch', member(log('1.1'), snapshot('2.0'), log('2.1 2.2 2.3'))],
    ['has not logged since it received a snapshot', member(log('1.1'), snapshot('2.3'))],
    ['kept proposals of its time as leader', member(log('1.1 1.2 1.3 1.4 1.5 2.1 2.2 2.3'), snapshot('2.0'))],
    ['kept proposals and missed changes', member(log('1.1 1.2 1.3 1.4'), snapshot('2.2'), log('2.3'))],
    ['has purged the snapshot that it received', server(log('1.1 1.2 2.1 2.2 2.3'), snapshot('2.2'))],
    ['has lost the last log of an epoch', member(log('1.1 1.2=7'), log('2.1=8 2.2 2.3'))],
    ['has logged proposals that are still in flight', member(log(`${ALL} 2.4`))],
    ['has a damaged log', member({ 'log.100000001': flipped(log(ALL)['log.100000001'] ?? Buffer.of(), 700) })],
    ['writes no logs', member(snapshot('2.1'))],
  ])('have exactly the committed changes if a member %s', async (_, first) => {
    expect(await read(ensemble('2.3', first, complete))).toBe(ALL);
  });

  it('omit an epoch that was never committed', async () => {
    const first = member(log('1.1 2.1 2.2'), snapshot('3.1'), log('3.2'));
    expect(await read(ensemble('3.2', first, member(log('1.1 3.1 3.2'))))).toBe('1.1 3.1 3.2');
  });

  it('are read from one member if it has no gap', async () => {
    const unreadable: DataSource = { ...complete, read: () => expect.unreachable() };
    expect(await read(ensemble('2.3', complete, unreadable))).toBe(ALL);
  });

  it('are combined from members that all have gaps, also into files that a server can load', async () => {
    const source = ensemble(
      '2.3',
      member(log('1.1 1.2 1.3 1.4'), log('2.3')),
      member(log('1.1 1.3 2.1')),
      member(log('1.2 2.2 2.3')),
    );
    expect(await read(source)).toBe(ALL);
    const loaded = (await load(source)).source;
    expect(await read({ ...loaded, completeUntil: { zxid: zxid('2.3'), timeMs: 0 } })).toBe(ALL);
    for (const [name, size] of loaded.files.datalog) {
      const content = await buffer(loaded.read('datalog', name));
      expect([content.length, name]).toEqual([size, `log.${new LogReader(name).push(content)[0]?.zxid.toString(16)}`]);
    }
  });

  it('report a gap that no member can fill, and cover no point in it', async () => {
    const first = member(log('1.1 1.2'), snapshot('2.0'), log('2.1 2.2'));
    const members = [first, member(snapshot('2.1'), log('2.2'))];
    const source = combineMembers(
      members,
      { zxid: zxid('2.2'), timeMs: 0 },
      { unread: 'member 3 was not read', warn() {} },
    );
    expect(await read(source)).toBe('1.1 1.2 loss 2.1 2.2');
    for (const before of [justBefore('2.1'), `0x${hex('1.3')}`])
      expect((await failureOf(load(source, before))).message).toMatch(/do not cover[^]*gap: .*member 3 was not read/);
    expect(await load(source, justBefore('2.2'))).toMatchObject({ zxid: zxid('2.1') });
  });

  it('are not connected across epochs that no member has', async () => {
    const old = member(log('1.1'), snapshot('5.2'));
    const purged = server(log('5.1 5.2'), snapshot('5.2'));
    expect(await read(ensemble('5.2', old, purged))).toBe('1.1 loss 5.1 5.2');
    const joined = member(snapshot('5.2'));
    expect(await failureOf(load(ensemble('5.2', purged, joined), `0x${hex('5.2')}`))).toMatchObject({
      code: 'refused',
    });
  });

  it('are loaded without snapshots that reach beyond the committed changes', async () => {
    const busy = member(log('1.1 1.2 1.3 1.4'), snapshot('1.1', zxid('1.3')), snapshot('1.4'));
    expect(await load(ensemble('1.2', busy))).toMatchObject({ zxid: zxid('1.2'), faults: [] });
  });
});

describe("one server's logs", () => {
  it.each([
    ['1.1 loss 2.1', member(log('1.1 2.1'), snapshot('2.0'))],
    ['1.1 loss 2.1', server(log('1.1=7 2.1=8'), snapshot('2.1'))],
    ['1.1 loss', member(log('1.1'), snapshot('2.0'))],
    ['1.1 2.1', member(log('1.1=7 2.1=7'), snapshot('2.0'))],
    ['1.1 2.1', member(log('1.1=7 2.1=8'))],
  ])('show a gap at a new epoch only if the server received another tree: %s (%#)', async (expected, source) => {
    expect(await read(source)).toBe(expected);
  });

  it('show a restore that needed only a snapshot, and therefore kept no earlier log', async () => {
    const { name, content } = createRestoreLog(9, [], timeOf('9.1'));
    const source = server(snapshot('1.2'), { [name]: content }, log('10.1'));
    expect(await read(source)).toBe('restore 9.1 10.1');
    expect(await read(ensemble('10.1', source))).toBe('restore 9.1 10.1');
  });

  it('do not cover the period that an earlier restore discarded', async () => {
    const { name, content } = createRestoreLog(9, [], timeOf('9.1'));
    const source = member(log('1.1 1.2'), { [name]: content }, log('10.1'));
    expect(await read(source)).toBe('1.1 1.2 restore 9.1 10.1');
    for (const before of [justBefore('1.3'), justBefore('9.1'), `0x${hex('1.3')}`]) {
      const { message, details } = await failureOf(load(source, before));
      expect(message).toContain('the data was restored or rescued at 0x900000001');
      expect(details['covered']).toEqual([
        { from: '0x100000001', to: '0x100000002' },
        { from: '0x900000001', to: '0xa00000001' },
      ]);
    }
    expect(await load(source, justBefore('1.2'))).toMatchObject({ zxid: zxid('1.1') });
    expect(await load(source, justBefore('10.1'))).toMatchObject({ zxid: zxid('9.1') });
  });
});
