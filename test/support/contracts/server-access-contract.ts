/** What every `ServerAccess` provides. The tests run against fake and real containers, real pods and real hosts. */
import { randomBytes, randomUUID } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { LogLine } from '../../../src/engine/index.js';
import { withCleanUp } from '../../../src/runtime/async/clean-up.js';
import { MIB } from '../../../src/runtime/bytes.js';
import { toLogTime } from '../../../src/runtime/text/log-time.js';
import {
  collectLog,
  createLogCursor,
  ifAvailable,
  requireAvailable,
  runScript,
  Unavailable,
  type LogOptions,
  type ServerAccess,
} from '../../../src/servers/access/index.js';

/** A server that logs nothing by itself while it is idle. */
export interface ContractServer {
  readonly access: ServerAccess;
  /** A folder whose only file is `log.1`, with the content {@link DATA_FILE}. */
  readonly folder: string;
  appendToLog(lines: readonly string[]): Promise<void>;
  /** Stops the server for good. Returns a text that its log then contains. */
  stop(): Promise<string>;
  /** Removes the container, the pod or the host. */
  remove(): Promise<void>;
}

/** Has several lines and quotes, and would consume the shell's next command if it could read that. */
const SCRIPT = `cat\nprintf '%s+%s' "$0" "$1"`;
/** Needs more than one read through a shell. */
export const DATA_FILE = randomBytes(MIB + 10);
export const INTACT_FOLDER = { names: ['log.1'], isIntact: true };
const never = new AbortController().signal;

/** Returns the listing of a folder, which is the second of two roots, and checks the content of its file. */
export function readFolder(access: ServerAccess, folder: string): Promise<typeof INTACT_FOLDER | Unavailable> {
  return withCleanUp(async (defer) => {
    const files = await access.openFiles(['/missing', folder], { signal: never, defer });
    if (files instanceof Unavailable) return files;
    const listing = files.folders.get(folder) ?? new Map<string, number>();
    const content = await buffer(files.read(`${folder}/log.1`, listing.get('log.1') ?? 0));
    return { names: [...listing.keys()], isIntact: content.equals(DATA_FILE) };
  });
}

const readLines = async (access: ServerAccess, options?: LogOptions): Promise<string[]> =>
  requireAvailable(await access.readLog(options)).lines.map(({ line }) => line);

/** Logs two unique lines, and waits until they are the end of the log. */
async function logTwoLines(server: ContractServer): Promise<string[]> {
  const time = new Date().toISOString();
  const lines = [`${time} INFO ${randomUUID()}`, `${time} INFO  größer ${randomUUID()} `];
  await server.appendToLog(lines);
  await expect.poll(() => readLines(server.access, { tail: 2 })).toEqual(lines);
  return lines;
}

/** These tests leave the server running, so they can share one with other tests. */
export function describeRunningServer(getServer: () => ContractServer): void {
  describe('while it runs', () => {
    it('has a runtime state, unless it is on a host', async () => {
      const { access } = getServer();
      const runtime = await access.readRuntime();
      if (access.kind === 'host') expect(runtime).toBeInstanceOf(Unavailable);
      else expect(runtime).toMatchObject({ state: 'running', restarts: 0, exitCode: undefined, isOutOfMemory: false });
    });

    it('runs a script with its arguments', async () => {
      expect(await runScript(getServer().access, SCRIPT, ["it's", '$HOME'])).toBe("it's+$HOME");
    });

    it('lists and reads its files', async () => {
      const { access, folder } = getServer();
      expect(await readFolder(access, folder)).toEqual(INTACT_FOLDER);
    });

    it('limits its log by a count and by a time', async () => {
      const server = getServer();
      const { access } = server;
      await logTwoLines(server);
      const lines = await logTwoLines(server);
      const log = requireAvailable(await access.readLog({ tail: 2 }));
      expect(await readLines(access, { since: log.lines[0]?.time })).toEqual(lines);
      expect(await readLines(access, { since: toLogTime((await log.readClock()) + 60_000) })).toEqual([]);
      expect(await readLines(access, { tail: 0 })).toEqual([]);
    });

    it('follows its log from a cursor without a gap or a repeated line, until the signal aborts', async () => {
      const server = getServer();
      const cursor = createLogCursor();
      await logTwoLines(server);
      await collectLog(server.access.streamLog(cursor, { tail: 1, signal: never }));
      const missed = await logTwoLines(server);

      const stop = new AbortController();
      onTestFinished(() => stop.abort());
      const items: (LogLine | Unavailable)[] = [];
      const follow = async (): Promise<void> => {
        for await (const item of server.access.streamLog(cursor, { follow: true, signal: stop.signal }))
          items.push(item);
        stop.signal.throwIfAborted();
      };
      const ending = follow().catch((error: unknown) => error);
      await expect.poll(() => items).toContainEqual(expect.objectContaining({ line: missed[1] }));
      const later = await logTwoLines(server);
      await expect.poll(() => items).toContainEqual(expect.objectContaining({ line: later[1] }));
      stop.abort();
      expect(await ending).toBe(stop.signal.reason);
      expect(items).toMatchObject([...missed, ...later].map((line) => ({ line })));
    });
  });
}

/** These tests stop the server and then remove it, so they come last. */
export function describeLostServer(getServer: () => ContractServer): void {
  it('keeps its log after it has stopped, and its shell and files only on a host', async () => {
    const server = getServer();
    const { access, folder } = server;
    const logged = await server.stop();
    expect(await readLines(access)).toContainEqual(expect.stringContaining(logged));
    if (access.kind === 'host') {
      expect(await readFolder(access, folder)).toEqual(INTACT_FOLDER);
      return;
    }
    expect(await access.readRuntime()).toMatchObject({ state: 'stopped', exitCode: expect.any(Number) as number });
    expect(await runScript(access, SCRIPT)).toBeInstanceOf(Unavailable);
    expect(await readFolder(access, folder)).toBeInstanceOf(Unavailable);
  });

  it('has no log, shell or files after it was removed', async () => {
    const server = getServer();
    const { access, folder } = server;
    await server.remove();
    const parts = [access.readLog(), runScript(access, SCRIPT), readFolder(access, folder)];
    for (const part of await Promise.all(parts)) expect(part).toBeInstanceOf(Unavailable);
    // A missing pod has a state, because the events of its StatefulSet may explain it.
    const expected = access.kind === 'pod' ? 'stopped' : undefined;
    await expect.poll(async () => ifAvailable(await access.readRuntime())?.state).toBe(expected);
  });
}
