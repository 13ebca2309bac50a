/** What a container provides as a `ServerAccess`. The tests run against the fake and a real engine. */
import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Engine } from '../../../src/engine/index.js';
import { withCleanUp } from '../../../src/runtime/async/clean-up.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { MIB } from '../../../src/runtime/bytes.js';
import { CopyingContainerAccess } from '../../../src/servers/access/copying-container-access.js';
import {
  ContainerAccess,
  ifAvailable,
  requireAvailable,
  runScript,
  Unavailable,
  type ServerAccess,
} from '../../../src/servers/access/index.js';

/** Logs two lines, and exits with 3 on TERM. */
const SERVER_PROGRAM = ['sh', '-c', 'trap "exit 3" TERM; echo one; echo two; while :; do sleep 0.05; done'];
/** Has several lines and quotes, and would consume the shell's next command if it could read that. */
const SCRIPT = `cat\nprintf '%s+%s' "$0" "$1"`;
/** Needs more than one read through a shell. */
const LOG_FILE = randomBytes(MIB + 10);

/** Returns the listing and the content of the log file, which is below the second of two roots. */
function readLogFile(server: ServerAccess): Promise<{ names: string[]; isIntact: boolean } | Unavailable> {
  return withCleanUp(async (defer) => {
    const files = await server.openFiles(['/missing', '/data'], { signal: new AbortController().signal, defer });
    if (files instanceof Unavailable) return files;
    const listing = files.folders.get('/data') ?? new Map<string, number>();
    const content = await buffer(files.read('/data/log.1', listing.get('log.1') ?? 0));
    return { names: [...listing.keys()], isIntact: content.equals(LOG_FILE) };
  });
}

/** Runs the contract. The image has bash, and declares `/data` as a volume. */
export function describeServerAccessContract(name: string, image: string, openEngine: () => Promise<Engine>): void {
  async function startServer(): Promise<{ engine: Engine; id: string; server: ServerAccess }> {
    const engine = await openEngine();
    const run = `t${randomBytes(4).toString('hex')}`;
    const id = await engine.createContainer({
      name: `zkd-${run}`,
      image,
      entrypoint: SERVER_PROGRAM,
      labels: { 'zkd.test': run },
      network: 'none',
      memoryBytes: 64 * MIB,
    });
    onTestFinished(async () => {
      await engine.removeContainer(id, { force: true, anonymousVolumes: true });
      await engine.close();
    });
    await engine.writeFiles(id, [{ path: '/data/log.1', content: LOG_FILE, mode: 0o644, uid: 0, gid: 0 }]);
    await engine.startContainer(id);
    const server = new ContainerAccess(engine, id);
    const readSecondLine = async () => ifAvailable(await server.readLog())?.lines[1];
    await retryUntil(readSecondLine, { timeoutMs: 20_000, intervalMs: 20 });
    return { engine, id, server };
  }

  describe(`a server in a container of ${name}`, () => {
    it('has all parts while it runs', async () => {
      const { server } = await startServer();
      expect(await server.readRuntime()).toMatchObject({
        state: 'running',
        restarts: 0,
        exitCode: undefined,
        memoryLimitBytes: 64 * MIB,
        anonymousVolumes: expect.arrayContaining(['/data']) as string[],
      });
      expect(await server.readLog({ tail: 1 })).toMatchObject({ lines: [{ line: 'two' }] });
      expect(await runScript(server, SCRIPT, ["it's", '$HOME'])).toBe("it's+$HOME");
      expect(await readLogFile(server)).toEqual({ names: ['log.1'], isIntact: true });
    });

    it('has its log, its exit code and copies of its files after it has stopped, but no shell', async () => {
      const { engine, id, server } = await startServer();
      await engine.stopContainer(id);
      expect(await server.readRuntime()).toMatchObject({ state: 'stopped', exitCode: 3, isOutOfMemory: false });
      expect(await server.readLog()).toMatchObject({ lines: [{ line: 'one' }, { line: 'two' }] });
      expect(await runScript(server, SCRIPT)).toBeInstanceOf(Unavailable);
      const files = await readLogFile(server);
      expect(() => requireAvailable(files)).toThrow(
        expect.objectContaining({ details: expect.objectContaining({ reason: 'not-running' }) as object }),
      );
      const copying = new CopyingContainerAccess(engine, id, () => undefined);
      expect(await readLogFile(copying)).toEqual({ names: ['log.1'], isIntact: true });
    });

    it('has no part after its container was removed', async () => {
      const { engine, id, server } = await startServer();
      await engine.removeContainer(id, { force: true, anonymousVolumes: true });
      const parts = [server.readRuntime(), server.readLog(), runScript(server, SCRIPT), readLogFile(server)];
      for (const part of await Promise.all(parts)) expect(part).toBeInstanceOf(Unavailable);
    });
  });
}
