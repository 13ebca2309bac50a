/** Round trips of 64-bit values. The first byte of a session id is the id of its server, so every bit can be set. */
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sessionIdCandidates } from '../../../src/cli/flags/sessions/session-id.js';
import { counterChange } from '../../../src/operations/history/node-changes.js';
import { TRACKING_RULES } from '../../../src/operations/history/undo/deleted-nodes.js';
import { queryAdmin } from '../../../src/servers/connection/admin-words.js';
import { readSnapshot } from '../../../src/zookeeper/files/snapshot.js';
import { formatLog, LogReader } from '../../../src/zookeeper/files/transaction-log.js';
import { parseConnections, parseDump, parseServerStatus, parseWatches } from '../../../src/zookeeper/index.js';
import { OP, PacketReader, PacketWriter } from '../../../src/zookeeper/jute/index.js';
import { connectPacket, readConnectResponse } from '../../../src/zookeeper/protocol/jute.js';
import { toStat } from '../../../src/zookeeper/stat.js';
import { snapshotOf } from '../../support/data-files.js';

const TOP_BIT = 2n ** 63n;
const EDGES = [1n, 2n ** 53n + 1n, TOP_BIT - 1n, TOP_BIT + 1n, (0xffn << 56n) + 1n, 2n ** 64n - 2n];
/** 0 and -1 stand for no session, and the top bit alone marks a container znode. */
const ids = fc.oneof(
  fc.constantFrom(...EDGES),
  fc.bigInt(1n, 2n ** 64n - 2n).filter((id) => id !== TOP_BIT),
);
/** Servers compare zxids as signed numbers, so those of transactions are positive. */
const zxids = fc.bigInt(1n, TOP_BIT - 1n);

const signed = (value: bigint): bigint => BigInt.asIntN(64, value);
const hex = (value: bigint): string => `0x${value.toString(16)}`;
const bodyOf = (writer: PacketWriter): Buffer => writer.packet().subarray(4);
const forAll = (check: (id: bigint, zxid: bigint) => unknown) => () =>
  fc.assert(
    fc.property(ids, zxids, async (id, zxid) => {
      await check(id, zxid);
    }),
  );

function readStat(owner: bigint, zxid: bigint) {
  const writer = new PacketWriter().long(zxid).long(zxid).long(0n).long(0n).int(0).int(0).int(0);
  writer.long(signed(owner)).int(0).int(0).long(zxid);
  return toStat(new PacketReader(bodyOf(writer)).stat());
}

describe('any session id and zxid keep their value', () => {
  it(
    'in the handshake',
    forAll((id, zxid) => {
      const response = new PacketWriter().int(0).int(4000).long(signed(id)).buffer(Buffer.alloc(16, 1)).bool(false);
      const grant = readConnectResponse(bodyOf(response));
      expect(grant.id).toBe(id);
      const request = connectPacket(4000, zxid, grant);
      expect(request.readBigInt64BE(8)).toBe(zxid);
      expect(request.readBigUInt64BE(20)).toBe(id);
    }),
  );

  it(
    'in a stat',
    forAll((id, zxid) => {
      const text = hex(zxid);
      expect(readStat(id, zxid)).toMatchObject({ ephemeralOwner: hex(id), czxid: text, mzxid: text, pzxid: text });
    }),
  );

  it(
    'in a transaction log',
    forAll((session, zxid) => {
      const header = { session, zxid, timeMs: 1, type: OP.close };
      expect([...new LogReader('log.1').push(formatLog([header]))]).toMatchObject([header]);
    }),
  );

  it(
    'in a snapshot',
    forAll(async (id, mzxid) => {
      const owners: unknown[] = [];
      const file = snapshotOf('', { mzxid, owner: signed(id), sessions: [signed(id)] });
      const snapshot = await readSnapshot(Readable.from([file]), ({ owner }) => void owners.push(owner));
      expect(snapshot).toMatchObject({ sessions: new Set([id]), lastChange: mzxid });
      expect(owners).toEqual([null, id]);
    }),
  );

  it(
    'in the temporary files of an undo',
    forAll((session, zxid) => {
      const history = { deleted: { zxid, timeMs: 1 }, recreations: [{ session, data: Buffer.from('x') }] };
      const writer = new PacketWriter();
      TRACKING_RULES.write(writer, { path: '/a', change: counterChange('/a', 1), ...history });
      expect(TRACKING_RULES.read(new PacketReader(bodyOf(writer)))).toMatchObject(history);
    }),
  );

  it(
    'in four-letter words',
    forAll((id, zxid) => {
      const session = hex(id);
      const paths = new Map([[session, ['/a']]]);
      expect(parseConnections(` /10.0.0.1:1[1](sid=${session})`)).toMatchObject([{ session }]);
      expect(parseDump(`ephemeral nodes dump:\n${session}:\n\t/a`).ephemerals).toEqual(paths);
      expect(parseWatches(`${session}\n\t/a`)).toEqual(paths);
      expect(parseServerStatus(`Zxid: ${hex(zxid)}`).zxid).toBe(zxid);
    }),
  );

  it(
    'as a signed decimal number, from the AdminServer or the user',
    forAll(async (id) => {
      const connection = `{"remote_socket_address": "10.0.0.1:1", "session_id": ${signed(id)}}`;
      const cons = await queryAdmin(async () => `{"command": "connections", "connections": [${connection}]}`, 'cons');
      expect(parseConnections(cons ?? '')).toMatchObject([{ session: hex(id) }]);
      expect(sessionIdCandidates(String(signed(id)))).toContain(hex(id));
    }),
  );
});

it('a negative zxid is printed as Java prints it', () => {
  expect(readStat(0n, -1n).pzxid).toBe('0xffffffffffffffff');
});
