/** The log patterns of a server that cannot load its data. */
import { CRASH_LINE, hasCrashedWhileLoading } from '../load-crash.js';
import {
  formatDetail,
  isPlausibleLength,
  suggestLargerBuffer,
  suggestReplacingData,
  type LogKind,
  type PatternRow,
} from './pattern.js';

const hasAbortedStart = (lines: readonly string[]): boolean =>
  lines.some((line) => /Unable to load database on disk|exiting abnormally/.test(line));

/** Returns whether the server failed on a truncated log header, which a crash or a full disk leaves in a new file. */
const hasFailedOnLogHeader = (lines: readonly string[]): boolean =>
  hasAbortedStart(lines) && /FileHeader\.deserialize\(.{0,500}\n.{0,500}FileTxnLog/.test(lines.join('\n'));

/**
 * Returns the pattern for a kind of damage. By default, a match counts only if the server aborted its startup. The
 * reason is that a server also reports damaged files that it does not need, such as a snapshot for which an older,
 * intact one exists.
 */
const damageRow = (kind: LogKind, regex: RegExp, damage: string, requires = hasAbortedStart): PatternRow => ({
  kind,
  regex,
  requires,
  cause: () => `it cannot load its data: ${damage}`,
  fix: () => ({ general: suggestReplacingData() }),
  remedy: () => ({ action: 'rebuild' }),
});

export const DATA_ROWS: readonly PatternRow[] = [
  {
    kind: 'directories-mixed',
    regex: /(?<problem>Log directory has snapshot files|Snapshot directory has log files)/,
    cause: ({ problem = 'files are in the wrong folder' }) =>
      `dataDir and dataLogDir are mixed up: the ${problem.toLowerCase()}`,
    fix: () => ({
      general:
        'Do not delete anything. Move the log.* files to dataLogDir/version-2, and the snapshot.* files to dataDir/version-2',
      image:
        'Do not delete anything. Move the log.* files to /datalog/version-2, and the snapshot.* files to /data/version-2',
    }),
    templates: [{ exceptions: ['Log directory has snapshot files...', 'Snapshot directory has log files...'] }],
  },
  {
    kind: 'transaction-too-large',
    regex: /Unreasonable length = (?<bytes>\d+)/,
    accepts: isPlausibleLength,
    cause: ({ bytes }) => `a transaction of ${bytes} bytes is larger than its jute.maxbuffer`,
    fix: suggestLargerBuffer,
    remedy: ({ bytes }) => ({ action: 'maxbuffer', bytes: Number(bytes) }),
  },
  {
    ...damageRow(
      'epoch-files',
      /The (current|accepted) epoch, \w+,? is|Found .{0,500} in \S+Epoch/,
      'its epoch files do not match its transactions',
    ),
    templates: [
      {
        exceptions: [
          'The current epoch, {}, is older than the last zxid, {}',
          'The accepted epoch, {} is less than the current epoch, {}',
          'IOException: Found {} in {}',
        ],
      },
    ],
  },
  {
    ...damageRow(
      'snapshots-missing',
      /(?<message>No snapshot found, but there are log entries|Not able to find valid snapshots)/,
      'its snapshots are damaged or missing',
    ),
    cause: ({ message }) => `it cannot load its data: its snapshots are damaged or missing${formatDetail(message)}`,
    fix: () => ({
      general: suggestReplacingData(
        'Check that dataDir is the right folder. After an upgrade from 3.4, start once with snapshot.trust.empty=true',
      ),
    }),
    templates: [
      { exceptions: ['No snapshot found, but there are log entries...', 'Not able to find valid snapshots in {}'] },
    ],
  },
  // Servers log this since 3.9.4. Older versions start despite the gap, and then have different data than their peers.
  {
    ...damageRow('log-gap', /Committed proposal cached out of order/, 'its transaction log has a gap'),
    templates: [{ messages: ['Committed proposal cached out of order: 0x{} is not the next proposal of 0x{}'] }],
  },
  {
    ...damageRow(
      'log-damaged',
      /CRC check failed|invalid magic number|Unreasonable length/,
      'its transaction log is damaged',
    ),
    templates: [
      {
        exceptions: [
          'CRC check failed',
          'Transaction log: {} has invalid magic number {}',
          'Failed to process transaction type: {} error: {}',
        ],
      },
    ],
  },
  {
    ...damageRow('data-damaged', /EOFException/, 'a transaction log is shorter than its header', hasFailedOnLogHeader),
    fix: () => ({
      general: suggestReplacingData(
        'If the newest log.* file in dataLogDir/version-2 is smaller than 16 bytes, it contains no transactions: move it aside. If an older file is that small, transactions are lost',
      ),
    }),
  },
  damageRow('data-damaged', /Unable to load database on disk/, 'its files are damaged'),
  damageRow('data-damaged', CRASH_LINE, 'the server crashes while reading the files', hasCrashedWhileLoading),
];
