/** Which logs the history reads from servers that zkd does not manage, and what it says about the others. */
import { PassThrough } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { History } from '../../../../src/operations/history/index.js';
import { openData } from '../../../../src/operations/data/index.js';
import { Connection } from '../../../../src/servers/connection/index.js';
import { ZkdError } from '../../../../src/errors.js';
import { withCleanUp } from '../../../../src/runtime/async/clean-up.js';
import { NO_CONTAINER, type ServerAccess } from '../../../../src/servers/access/index.js';
import { Shell } from '../../../../src/servers/access/shell.js';
import { queryServer } from '../../../../src/zookeeper/index.js';
import { addFile, emptyTree, FakeFileSystem } from '../../../fakes/fake-files.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { createFakeShell } from '../../../fakes/fake-shell.js';
import { logOf, type Files } from '../../../support/data-files.js';

interface Server {
  /** The modes that successive connections see. A server without one is down. */
  readonly modes?: readonly string[];
  readonly zxid?: number;
  /** The files in its dataLogDir. Without them, zkd cannot reach its host. */
  readonly logs?: Files;
  readonly deniesLogs?: boolean;
}

const LOG_FOLDER = '/wal/version-2';
const upTo = (zxid: number): Files => ({ 'log.1': logOf(1n, zxid) });
const leader = (zxid: number, logs?: Files): Server => ({ modes: ['leader'], zxid, logs });
const follower = (zxid: number, logs?: Files): Server => ({ modes: ['follower'], zxid, logs });

function accessTo({ logs, deniesLogs }: Server, onLogin: () => void): ServerAccess {
  if (!logs) return NO_CONTAINER;
  const tree = emptyTree();
  addFile(tree, `${LOG_FOLDER}/other`, '');
  const files = new FakeFileSystem(tree, new Map());
  for (const [name, content] of Object.entries(logs))
    files.put({ path: `${LOG_FOLDER}/${name}`, content, mode: 0o600, uid: 0, gid: 0 });
  const runOther = async (command: string): Promise<Buffer | undefined> => {
    if (command.startsWith('set --')) return deniesLogs ? Buffer.from('denied log.1\n') : undefined;
    return Buffer.from('dataDir=/opt/data\ndataLogDir=/wal\n');
  };
  return {
    ...NO_CONTAINER,
    async openShell(scope) {
      onLogin();
      const input = new PassThrough({ objectMode: true });
      const stdout = new PassThrough({ objectMode: true });
      const write = async (data: string | Uint8Array): Promise<void> => void stdout.write(Buffer.from(data));
      void createFakeShell(files, runOther)({ input, write });
      const send = async (bytes: Uint8Array): Promise<void> => void input.write(bytes);
      return new Shell({ description: 'the shell', stdout, write: send, close: () => input.end() }, scope);
    },
  };
}

/** Reads the history from the servers zk1, zk2 and so on, which allow only `srvr`. */
async function readHistory(servers: readonly Server[], { size = servers.length, allowsSessions = true } = {}) {
  const serverAt = (host: string): Server => servers[Number(host.slice(2)) - 1] ?? {};
  const znodes = new FakeZooKeeper();
  const lines = Array.from({ length: size }, (_, index) => `server.${index + 1}=zk${index + 1}:2888:3888`);
  znodes.put('/zookeeper/config', { data: lines.join('\n') });
  const logins: string[] = [];
  let probeCount = 0;
  const connection = new Connection(
    {
      servers: servers.map((_, index) => ({ host: `zk${index + 1}`, port: 2181 })),
      platform: { accessTo: ({ host }) => accessTo(serverAt(host), () => logins.push(host)) },
    },
    {
      resolveHost: async () => [],
      async openSession() {
        if (!allowsSessions) throw new ZkdError('denied', 'Authentication is required');
        return openFakeSession(znodes);
      },
      async queryServer({ host }, word) {
        const { modes, zxid = 0 } = serverAt(host);
        if (!modes || word !== 'srvr') throw new ZkdError('zookeeper-unavailable', 'The connection was refused');
        probeCount += 1;
        const mode = modes[probeCount % modes.length];
        const applied = mode === 'follower' && modes.length > 1 ? zxid - 1 : zxid;
        return `Zookeeper version: 3.9.3\nZxid: 0x${applied.toString(16)}\nMode: ${mode}\n`;
      },
    },
  );
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const origin = { connection, inspectorOptions: { adminUrls: [], warn, queryEngine: async () => undefined } };
  const context = {
    signal: new AbortController().signal,
    observer: { start() {}, end() {}, update() {}, warn },
    probe: queryServer,
    openEngine: () => Promise.reject(new Error('No engine may be needed')),
  };
  const zxids: number[] = [];
  const faults: string[] = [];
  await withCleanUp(async (defer) => {
    const { source } = await openData(origin, ['datalog'], { ...context, defer });
    const history = new History({ path: '/app', recursive: false });
    for await (const entries of history.read(source, ({ message }) => faults.push(message)))
      zxids.push(...entries.map(({ zxid }) => Number(zxid)));
  });
  return { zxids, faults, warnings, logins };
}

const oneText = (pattern: RegExp): unknown[] => [expect.stringMatching(pattern)];

describe('the history of external servers', () => {
  it('has the changes that a lagging follower is missing, and logs in once on each server', async () => {
    expect(await readHistory([follower(2, upTo(2)), leader(4, upTo(4))])).toEqual({
      zxids: [1, 2, 3, 4],
      faults: [],
      warnings: [],
      logins: ['zk1', 'zk2'],
    });
  });

  it('starts with the oldest logs, and omits proposals that no server has applied', async () => {
    const { zxids } = await readHistory([leader(4, { 'log.3': logOf(3n, 3) }), follower(4, upTo(5))]);
    expect(zxids).toEqual([1, 2, 3, 4]);
  });

  it('names a server that is down, and does not read its files', async () => {
    expect(await readHistory([{ logs: upTo(9) }, leader(2, upTo(2))])).toEqual({
      zxids: [1, 2],
      faults: [],
      warnings: oneText(/zk1:2181.*refused/),
      logins: ['zk2'],
    });
  });

  it('is incomplete if only an unreachable server has the latest changes', async () => {
    expect(await readHistory([follower(2, upTo(2)), leader(4)])).toMatchObject({
      faults: oneText(/had reached 0x4.*did not read zk2:2181/),
      warnings: oneText(/zk2:2181.*--exec-via/),
    });
  });

  it('warns about the members that the connection string omits', async () => {
    const { warnings } = await readHistory([follower(2, upTo(2))], { size: 3 });
    expect(warnings).toEqual(oneText(/3 members \(zk1, zk2, zk3\)/));
  });

  it('warns if neither the leader nor a session shows that a follower is current', async () => {
    const { warnings } = await readHistory([follower(2, upTo(2))], { allowsSessions: false });
    expect(warnings).toEqual(oneText(/cannot check/));
  });

  it('ends at the zxid of the leader behind a balancer', async () => {
    const balancer = { modes: ['leader', 'follower', 'follower'], zxid: 3, logs: upTo(3) };
    expect(await readHistory([balancer])).toMatchObject({ zxids: [1, 2, 3], warnings: [] });
  });

  it.each([
    ['two leaders', [leader(2, upTo(2)), leader(3, upTo(3))], 'usage', /not one ensemble/],
    ['a standalone server among others', [{ modes: ['standalone'] }, follower(3, upTo(3))], 'usage', /not one/],
    ['servers that are down', [{ logs: upTo(2) }], 'zookeeper-unavailable', /zk1:2181/],
    ['logs that the shell may not read', [{ ...leader(2, upTo(2)), deniesLogs: true }], 'usage', /may not read/],
    ['a folder without logs', [leader(2, {})], 'usage', /no transaction log in \/wal/],
  ])('is rejected for %s', async (_, servers, code, message) => {
    await expect(readHistory(servers)).rejects.toMatchObject({
      code,
      message: expect.stringMatching(message) as string,
    });
  });
});
