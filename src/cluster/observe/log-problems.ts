/** Finds a cause in a server's log that the user can act on. Pure. */
import { hasCrashedWhileLoading } from './load-crash.js';
import { problem, type Problem } from './member-view.js';

export const NO_SPACE = /No space left on device|Disk quota exceeded/;
/** Beyond this, a length in a file is damage and no real transaction. */
const LARGEST_TRANSACTION = 256 * 1024 ** 2;

/** They come first, because they also keep a server from loading data that is whole. */
const SHORTAGES: readonly (readonly [RegExp, Problem])[] = [
  [/OutOfMemoryError/, problem('out of memory: the Java heap is too small (OutOfMemoryError)', 'heap')],
  [NO_SPACE, problem('no space left on its data volume', 'room')],
  [/Permission denied|AccessDeniedException/, problem('it may not write its data: permission denied', 'logs')],
  [/version-2.*Operation not permitted/, problem('it may not write its data: operation not permitted', 'logs')],
  [/Read-only file system/, problem('it may not write its data: the file system is read-only', 'logs')],
  [/Too many open files/, problem('it may not open any more files', 'logs')],
  [/Cannot allocate memory|insufficient memory for the Java/, problem('out of memory outside the Java heap', 'memory')],
];

const DAMAGES: readonly (readonly [RegExp, string])[] = [
  [/The (current|accepted) epoch, \w+,? is|Found .* in \S+Epoch/, 'its epoch files do not fit its transactions'],
  [/No snapshot found, but there are log|Not able to find valid snapshots/, 'its snapshots are damaged or missing'],
  // Since 3.9.4. Older servers start with the gap, and then their data differs.
  [/Committed proposal cached out of order/, 'its transaction log has a gap'],
  [/CRC check failed|invalid magic number|Unreasonable length/, 'its transaction log is damaged'],
  [/Unable to load database on disk/, 'its files are damaged'],
];

export function logProblem(lines: readonly string[], id: number): Problem | undefined {
  const text = lines.join('\n');
  if (/My id \d+ not in the peer list/.test(text))
    return problem(`not in the peer list: its configuration does not name member ${id}`, 'logs');
  // Of a member on a swarm, before its server starts.
  const [, own] = /^zkd: (.*)$/m.exec(text) ?? [];
  if (own !== undefined) return problem(own, 'logs');
  return SHORTAGES.find(([pattern]) => pattern.test(text))?.[1] ?? dataProblem(lines) ?? configurationProblem(text);
}

function dataProblem(lines: readonly string[]): Problem | undefined {
  const text = lines.join('\n');
  const bytes = Number(/Unreasonable length = (\d+)/.exec(text)?.[1]);
  if (bytes <= LARGEST_TRANSACTION)
    return {
      cause: `a transaction of ${bytes} bytes is larger than its jute.maxbuffer`,
      cure: { by: 'maxbuffer', bytes },
    };
  // A server also complains of files that it can do without, such as a damaged snapshot with a whole one before it.
  const hasGivenUp = /Unable to load database on disk|exiting abnormally/.test(text);
  const known = hasGivenUp ? DAMAGES.find(([pattern]) => pattern.test(text))?.[1] : undefined;
  const what = known ?? (hasCrashedWhileLoading(lines) ? 'its server crashes while it reads the files' : undefined);
  return what === undefined ? undefined : problem(`it cannot load its data: ${what}`, 'rebuild');
}

function configurationProblem(text: string): Problem | undefined {
  const invalid =
    // Every server without others says that only one is specified.
    /Invalid config(?![^\n]*\(ignoring\))[^\n]*|Error processing [^\n]*zoo\.cfg[^\n]*|(?:IllegalArgumentException|ConfigException): [^\n]*/.exec(
      text,
    );
  if (!invalid) return undefined;
  // In a chain of exceptions, the last one names the actual problem.
  const [root] = [
    ...text.matchAll(/(?:NumberFormatException|IllegalArgumentException|ConfigException): [^\n]*/g),
  ].slice(-1);
  return problem(`its configuration is not valid (${(root ?? invalid)[0].trim()})`, 'logs');
}
