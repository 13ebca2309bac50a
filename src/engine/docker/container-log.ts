/** Chooses the requests with which the log of a container is read quickly and correctly on each engine. */
import { takeLast } from '../../runtime/async/take-last.js';
import { parseLogTime } from '../../runtime/text/log-time.js';
import type { LogLine, LogOptions } from '../container-io.js';
import type { DockerClient } from './client.js';
import { createRunCheck } from './run-starts.js';

type Lines = AsyncGenerator<LogLine, void, undefined>;
type OpenLog = (options: LogOptions) => Promise<Lines>;

/** For `since`, an engine decodes the log from its start. These tails are tried first. */
const TAILS = [1000, 30_000];
/** These releases of podman answer `tail` with the parts of a line appended to the line before it. */
const PODMAN_WITH_BROKEN_TAIL = /^(?:3|4\.[0-6])\./;

export async function* readContainerLog(docker: DockerClient, id: string, options: LogOptions): Lines {
  const { follow = false, tail, since, isNearEnd = false } = options;
  // Podman splits lines anywhere, and only its own API sends frames for a terminal.
  const needsLibpod = docker.isPodman && (await docker.getContainer(id).inspect()).Config.Tty;
  const kind = needsLibpod ? 'libpod/container' : 'container';
  const open: OpenLog = (request) => docker.openLog(kind, id, request, createRunCheck(docker, id));
  const canTail = !PODMAN_WITH_BROKEN_TAIL.test(docker.podmanVersion ?? '');
  // Podman loses the lines that are written while it reads a tail.
  const tails = docker.isPodman ? [] : TAILS;
  const start = isNearEnd && typeof since === 'string' ? parseLogTime(since)?.time : undefined;
  if (start !== undefined && tail === undefined) yield* readEnd(open, { start, follow, tails });
  else if (tail !== undefined && !canTail && !follow) yield* await takeLast(await open({ since }), tail);
  else yield* await open(options);
}

/** Yields the log from its first line at or after `start`, out of the shortest tail that begins before that line. */
async function* readEnd(
  open: OpenLog,
  { start, follow, tails }: { start: string; follow: boolean; tails: readonly number[] },
): Lines {
  for (const tail of tails) {
    const lines = await open({ follow, tail });
    try {
      const first = await lines.next();
      if (first.done === true) return;
      if (isBefore(first.value, start)) return yield* skipUntil(lines, start);
    } finally {
      await lines.return();
    }
  }
  // Podman rounds `since`, and leaves out a line that has exactly this time.
  const since = Math.floor(Date.parse(start) / 1000) - 1;
  yield* skipUntil(await open({ follow, since }), start);
}

async function* skipUntil(lines: Lines, start: string): Lines {
  let hasStarted = false;
  for await (const line of lines) {
    hasStarted ||= !isBefore(line, start);
    if (hasStarted) yield line;
  }
}

/** A time without a fraction may stand for any moment of that second. */
const isBefore = ({ time }: LogLine, start: string): boolean => time.replace('.000000000Z', '.999999999Z') < start;
