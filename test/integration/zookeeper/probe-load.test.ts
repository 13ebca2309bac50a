/** A probe must not put more load on a server than one client that waits for each reply. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openSession, type Address } from '../../../src/zookeeper/index.js';
import { connectPacket } from '../../../src/zookeeper/protocol/jute.js';
import { PacketSplitter } from '../../../src/zookeeper/protocol/packet-reader.js';
import { roundTrip } from '../../../src/zookeeper/round-trip.js';

const CLOSE_SESSION = -11;
const DELAY_MS = 20;

/** A connect response has the fields of the request, without the zxid. */
function grant(): Buffer {
  const request = connectPacket(10_000, 0n, { id: 1n, password: Buffer.alloc(16) });
  const packet = Buffer.concat([request.subarray(0, 8), request.subarray(16)]);
  packet.writeInt32BE(packet.length - 4);
  return packet;
}

function reply(xid: number, zxid: number): Buffer {
  const packet = Buffer.alloc(20);
  packet.writeInt32BE(16);
  packet.writeInt32BE(xid, 4);
  packet.writeBigInt64BE(BigInt(zxid), 8);
  return packet;
}

/** Starts a server that is slow to write and to close connections, and counts how many of these overlap. */
async function startSlowServer(grantMs = DELAY_MS) {
  const load = { writes: 0, pending: 0, mostPending: 0, connections: 0, mostConnections: 0 };
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const cutter = new PacketSplitter();
    let isGranted = false;
    load.connections += 1;
    load.mostConnections = Math.max(load.mostConnections, load.connections);
    const disconnect = (answer: string): void => {
      load.connections -= 1;
      socket.end(answer);
    };
    const commit = (answer: Buffer, isLast: boolean): void => {
      load.pending -= 1;
      socket.write(answer);
      if (isLast) setTimeout(disconnect, DELAY_MS, '');
    };
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) => {
      if (chunk.toString() === 'srvr') return disconnect('Zookeeper version: 3.9.3\nMode: standalone\n');
      for (const packet of cutter.split(chunk)) {
        load.writes += 1;
        load.pending += 1;
        load.mostPending = Math.max(load.mostPending, load.pending);
        if (!isGranted) setTimeout(commit, grantMs, grant(), false);
        else setTimeout(commit, DELAY_MS, reply(packet.readInt32BE(), load.writes), isClose(packet));
        isGranted = true;
      }
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const address: Address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  return { address, load };
}

const isClose = (packet: Buffer): boolean => packet.readInt32BE(4) === CLOSE_SESSION;

describe('a round trip', () => {
  it('sends one write at a time, and ends when the server has closed the connection', async () => {
    const { address, load } = await startSlowServer();
    const trip = await roundTrip(address, { timeoutMs: 5000, writes: 2 });
    expect(trip).toMatchObject({ outcome: 'done', zxids: { first: 2n, last: 4n } });
    expect(load).toMatchObject({ writes: 4, mostPending: 1, connections: 0 });
  });

  it('sends its transactions at once if it is pipelined', async () => {
    const { address, load } = await startSlowServer();
    expect(await roundTrip(address, { timeoutMs: 5000, writes: 5, isPipelined: true })).toMatchObject({
      outcome: 'done',
    });
    expect(load).toMatchObject({ writes: 7, mostPending: 5 });
  });
});

describe('the session of a probe', () => {
  it('is requested once from a slow server, and is gone when it is closed', async () => {
    const { address, load } = await startSlowServer(1200);
    const session = await openSession({ servers: [address], isProbe: true });
    await session.close();
    expect(load).toEqual({ writes: 2, pending: 0, mostPending: 1, connections: 0, mostConnections: 1 });
  });
});
