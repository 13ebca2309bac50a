import { Duplex } from 'node:stream';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { PING } from '../../../src/zookeeper/protocol/jute.js';
import { PacketSplitter } from '../../../src/zookeeper/protocol/packet-reader.js';
import { ProtocolClient } from '../../../src/zookeeper/protocol/protocol-client.js';
import { RequestLimit } from '../../../src/zookeeper/session/request-limit.js';
import { SessionConnection } from '../../../src/zookeeper/session/session-connection.js';
import { Session } from '../../../src/zookeeper/session/session.js';
import { Watches } from '../../../src/zookeeper/watches.js';

/** Returns a client on a fake socket, and the packets that were written to it. */
function connected({ timeoutMs = 6000, takesReadGroups = false } = {}) {
  const written: Buffer[] = [];
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      written.push(chunk);
      done();
    },
  }) as Socket;
  socket.unref = () => socket;
  const grant = { id: 1n, password: Buffer.alloc(16), timeoutMs, isReadOnly: false, isKeeper: false };
  const requestedAt = { monotonicMs: 0, wallMs: 0 };
  const client = new ProtocolClient(
    {
      socket,
      grant,
      requestedAt,
      address: { host: 'a', port: 1, name: 'a' },
      zxid: 0n,
      supportCheckFor: () => async () => takesReadGroups,
    },
    undefined,
  );
  const lost: string[] = [];
  client.listen({
    onFired: () => undefined,
    onChange: () => undefined,
    onLost: () => lost.push('lost'),
    onEnd: (reason) => lost.push(reason),
  });
  return { client, written, lost };
}

const header = (xid: number, code: number): Buffer => {
  const bytes = Buffer.alloc(16);
  bytes.writeInt32BE(xid);
  bytes.writeBigInt64BE(7n, 4);
  bytes.writeInt32BE(code, 12);
  return bytes;
};

describe('a client', () => {
  it('matches each reply to its request by number, with any code', () => {
    const { client } = connected();
    const codes: number[] = [];
    client.requests.sync('/', (code) => codes.push(code));
    client.requests.delete('/a', -1, (code) => codes.push(code));
    client.receive(header(1, 0));
    client.receive(header(2, -4711));
    expect(codes).toEqual([0, -4711]);
    expect(client.resumeToken.zxid).toBe(7n);
    client.drop();
  });

  it('counts no zxid as seen until all its watches are set again', () => {
    const { client } = connected();
    const watches = new Watches();
    for (const letter of 'ab') watches.add('node', `/${letter.repeat(3000)}`, '1 1');
    client.restore(watches);
    client.receive(header(1, 0));
    expect(client.resumeToken.zxid).toBe(0n);
    client.receive(header(2, 0));
    client.receive(header(-2, 0));
    expect(client.resumeToken.zxid).toBe(7n);
    client.drop();
  });

  it('rejects a reply that matches no request', () => {
    const { client } = connected();
    client.requests.sync('/', () => undefined);
    expect(() => client.receive(header(2, 0))).toThrow(RangeError);
    client.drop();
  });

  it('fails all pending requests once when the connection is lost, and accepts no more', () => {
    const { client, lost } = connected();
    const codes: number[] = [];
    client.requests.sync('/', (code) => codes.push(code));
    client.requests.authenticate('digest', 'a:b', (code) => codes.push(code));
    client.handleLoss();
    client.handleLoss();
    client.requests.sync('/', (code) => codes.push(code));
    expect([codes, lost]).toEqual([[-4, -4, -4], ['lost']]);
  });

  it('ends if the server rejects its credentials', () => {
    const { client, lost } = connected();
    const codes: number[] = [];
    client.requests.authenticate('digest', 'a:b', (code) => codes.push(code));
    client.receive(header(-4, -115));
    expect([codes, lost]).toEqual([[-115], ['auth-failed', 'lost']]);
  });

  it('holds requests during a SASL handshake, and fails all of them if the connection is lost', () => {
    const { client } = connected();
    const codes: number[] = [];
    client.requests.authenticate('sasl', 'a:b', (code) => codes.push(code));
    client.requests.sync('/', (code) => codes.push(code));
    client.handleLoss();
    expect(codes).toEqual([-4, -4]);
  });

  it('makes a session name FIPS mode if a server rejects SASL after a reconnect', async () => {
    const first = connected().client;
    const second = connected();
    const connection = new SessionConnection(first, async () => second.client);
    connection.addCredential('sasl', 'a:b');
    first.handleLoss();
    await expect.poll(() => second.written).not.toEqual([]);
    second.client.receive(header(1, -115));
    const limit = new RequestLimit(async () => true);
    const session = new Session(connection, {
      openWithoutChroot: () => expect.unreachable(),
      timeoutMs: 1000,
      chroot: null,
      hasCredentials: true,
      isSuperUser: false,
      limit,
    });
    await expect(session.get('/a')).rejects.toThrow('without checking the password, because it accepts only Kerberos');
  });

  it('sends no heartbeat during a login, because a server that requires SASL would reject it', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { client, written } = connected({ timeoutMs: 6000 });
    await client.withSaslChannel(async () => {
      vi.advanceTimersByTime(2000);
      await nextTurn();
    });
    expect(written).toEqual([]);
    vi.advanceTimersByTime(1000);
    await nextTurn();
    expect(written).toEqual([PING]);
    client.drop();
  });

  it('completes each request exactly once, whatever the server sends', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 60 })), fc.boolean(), (packets, isAnswer) => {
        const { client } = connected();
        let answers = 0;
        const count = (): void => void (answers += 1);
        client.requests.get('/', true, count);
        client.requests.getAcl('/', count);
        client.requests.transact([{ kind: 'check', path: '/' }], count);
        try {
          for (const [index, packet] of packets.entries())
            client.receive(isAnswer ? Buffer.concat([header(index + 1, 0), packet]) : Buffer.from(packet));
        } catch (error) {
          if (!(error instanceof RangeError)) throw error;
        }
        client.handleLoss();
        expect(answers, 'each is answered once').toBe(3);
      }),
    );
  });
});

describe('reads that are made together', () => {
  const GET = 4;
  const EXISTS = 3;
  const MULTI_READ = 22;
  /** The types and numbers of the requests that were sent since the last call. */
  const sent = (written: Buffer[]): readonly (readonly [type: number, xid: number])[] =>
    [...new PacketSplitter().split(Buffer.concat(written.splice(0)))].map((packet) => [
      packet.readInt32BE(4),
      packet.readInt32BE(),
    ]);
  const int = (value: number): Buffer => {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(value);
    return bytes;
  };
  const found = (data: string): Buffer =>
    Buffer.concat([int(4), Buffer.alloc(5), int(data.length), Buffer.from(data), Buffer.alloc(68)]);
  const failed = (code: number): Buffer => Buffer.concat([int(-1), Buffer.alloc(1), int(code), int(code)]);

  /** Returns a connection that has read enough nodes for the client to check whether groups are supported. */
  const busy = async (takesReadGroups: boolean) => {
    const connection = connected({ takesReadGroups });
    const { client, written } = connection;
    for (let count = 0; count < 256; count += 1) client.requests.get('/', false, () => undefined);
    await nextTurn();
    const requests = sent(written);
    expect(requests.map(([type]) => type)).toEqual(Array.from({ length: 256 }, () => GET));
    for (const [, xid] of requests) client.receive(Buffer.concat([header(xid, 0), found('').subarray(9)]));
    await nextTurn();
    const answers: unknown[] = [];
    const get = (path: string): void =>
      client.requests.get(path, false, (code, node) => answers.push(node ? node.data.toString() : code));
    return { ...connection, answers, get };
  };

  it('share a request, and each gets its own result', async () => {
    const { client, written, answers, get } = await busy(true);
    for (const path of ['/a', '/b', '/c']) get(path);
    await nextTurn();
    const [[type, xid] = []] = sent(written);
    expect(type).toBe(MULTI_READ);
    client.receive(Buffer.concat([header(xid ?? 0, 0), found('a'), failed(-101), found('c')]));
    expect(answers).toEqual(['a', -101, 'c']);
    client.drop();
  });

  it('keep their order relative to other requests', async () => {
    const { client, written, get } = await busy(true);
    get('/a');
    get('/b');
    client.requests.exists('/c', false, () => undefined);
    get('/d');
    client.requests.get('/e', true, () => undefined);
    for (let count = 0; count < 9; count += 1) get('/f');
    get(`/${'x'.repeat(1000)}`);
    await nextTurn();
    expect(sent(written).map(([type]) => type)).toEqual([
      MULTI_READ,
      EXISTS,
      MULTI_READ,
      GET,
      MULTI_READ,
      MULTI_READ,
      GET,
    ]);
    client.drop();
  });

  it('are sent one by one to servers that do not support groups', async () => {
    const { client, written, get } = await busy(false);
    get('/a');
    get('/b');
    await nextTurn();
    expect(sent(written).map(([type]) => type)).toEqual([GET, GET]);
    client.drop();
  });

  it('complete exactly once if the reply is malformed, an error, or lost', async () => {
    const { client, written, answers, get } = await busy(true);
    const ask = async (): Promise<number> => {
      get('/a');
      get('/b');
      await nextTurn();
      return sent(written)[0]?.[1] ?? 0;
    };
    // The server does not support groups despite its version, so the session has to read again.
    client.receive(header(await ask(), -6));
    expect(answers.splice(0)).toEqual([-4, -4]);
    const xid = await ask();
    expect(() => client.receive(Buffer.concat([header(xid, 0), found('a'), int(4)]))).toThrow(RangeError);
    expect(answers.splice(0)).toEqual(['a', -4]);
    await ask();
    get('/c');
    client.handleLoss();
    get('/d');
    expect(answers).toEqual([-4, -4, -4, -4]);
  });

  it('are grouped after a few large replies, which the server would cache', async () => {
    const { client, written } = connected({ takesReadGroups: true });
    const types: number[] = [];
    for (let count = 0; count < 4; count += 1) {
      client.requests.get('/', false, () => undefined);
      await nextTurn();
      const [type, xid] = sent(written)[0] ?? [0, 0];
      types.push(type);
      client.receive(Buffer.concat([header(xid, 0), found('x'.repeat(900_000)).subarray(type === GET ? 9 : 0)]));
    }
    expect(types).toEqual([GET, GET, GET, MULTI_READ]);
    client.drop();
  });
});

describe('a stream of bytes', () => {
  it('uses no more memory than has arrived, and is rejected for an impossible length', () => {
    const before = process.memoryUsage().arrayBuffers;
    const length = Buffer.alloc(4);
    length.writeInt32BE(200 * 1024 ** 2);
    expect([...new PacketSplitter().split(Buffer.concat([length, Buffer.alloc(10)]))]).toEqual([]);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(1024 ** 2);
    for (const text of ['HTTP/1.1 400 Bad Request', 'SSH-2.0', '\x15\x03\x03\0', '\xff\xff\xff\xff'])
      expect(() => [...new PacketSplitter().split(Buffer.from(text.padEnd(8), 'latin1'))]).toThrow(RangeError);
  });
});
