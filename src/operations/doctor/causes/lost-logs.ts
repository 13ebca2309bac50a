/**
 * Reports that new containers have started without their transaction logs. Unless a client's id identifies an unused
 * volume, only the user can tell whose logs it has, so its restore is a preview. Pure.
 */
import { posix } from 'node:path';
import { ANY_APPLICATION, ANY_PAGE } from '../../../applications/index.js';
import { formatList } from '../../../runtime/text/plural.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import { ROUNDING_MS, startedTogether, type UnusedFolder } from '../../data/index.js';
import { formatTime } from '../checks/age.js';
import type { Facts } from '../facts.js';
import { fail, ranked, warn, type Finding } from '../finding.js';
import type { FindingName } from '../ids.js';
import { labelOf } from '../members.js';
import { describeEvidence, findIdentifiedData, suggestRecovery } from '../project/check-earlier-data.js';
import { findContinuedSnapshot, findLostLogs, type LostLogs } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage, findFreeSuffix } from '../storage.js';
import { suggestNewVolume } from './storage.js';

interface Recovery {
  /** What the search of the unused volumes has found. */
  readonly search: string;
  readonly steps: readonly Suggestion[];
  /** The findings whose steps are included. */
  readonly explains: readonly FindingName[];
}

const SEARCH_AGAIN = 'Do not prune volumes. Run the doctor again, with ZKD_DEBUG=1 to see why the search has failed';

export function reportReplacedLogs(server: ServerFacts, facts: Facts): Finding | undefined {
  const lost = findLostLogs(facts);
  const mountPoint = findDataStorage(server)?.logs.mountPoint;
  if (!lost?.affected.includes(server) || mountPoint === undefined) return undefined;
  const subject = lost.affected.length > 1 ? 'the servers' : 'the server';
  const fact = `${mountPoint} was replaced by a new anonymous volume, so ${subject} started without the transaction logs at ${formatTime(lost.sinceMs)}`;
  const rolling = `${fact}. Writes may be missing, unless each member was recreated while the others served`;
  const move = suggestNamedVolume(server, mountPoint, lost);
  if (lost.sync === 'likely') return ranked(warn(rolling, move), { movesData: true });
  const { search, steps, explains } = planRecovery(lost, move, facts);
  if (lost.sync === 'no-trace')
    return ranked(warn(`${rolling}. ${search}`, ...steps), { rank: 'log', movesData: true });
  const finding = fail(`${fact}, and without any write after the last snapshot. ${search}`, ...steps);
  return ranked(finding, { explains: ['copies', 'lost-data', ...explains], movesData: true });
}

/** A restore with --lost-writes would keep the id that a client has written since, so identified data replaces it. */
function planRecovery(lost: LostLogs, move: Suggestion, facts: Facts): Recovery {
  const data = findIdentifiedData(facts);
  if (!data) {
    const previews = suggestPreviews(lost);
    const lastStep = previews.length > 0 ? advice`Take this step last, because it ends this finding. ${move}` : move;
    return { search: describeSearch(lost), steps: [...previews, lastStep], explains: [] };
  }
  // Other clients may have written to the logs of the containers in between.
  const candidates = lost.candidates.filter(
    (logs) => logs.writtenAtMs > data.logs.writtenAtMs && !wereUsedTogether(logs, data.logs),
  );
  const previews = suggestPreviews({ ...lost, candidates, isCutShort: false });
  return {
    search: `zkd has identified the earlier data: ${describeEvidence(data, facts)}`,
    steps: suggestRecovery(data, facts, [...previews, move]),
    explains: ['earlier-data'],
  };
}

function describeSearch({ candidates, isCutShort }: LostLogs): string {
  if (isCutShort) return 'The search of the volumes for the old logs was cut short';
  if (candidates.length === 0) return 'zkd has found no volume with the old logs';
  return "A candidate for the old logs is chosen only by its age, and may be another project's";
}

const wereUsedTogether = (newer: UnusedFolder, older: UnusedFolder): boolean =>
  startedTogether(newer, older) || older.writtenAtMs > newer.startedAtMs + ROUNDING_MS;

function suggestPreviews(lost: LostLogs): Suggestion[] {
  const previews = lost.candidates.map((logs, index) => {
    const time = formatTime(logs.writtenAtMs);
    const preview = suggestPreview(lost, logs);
    const rivals = lost.candidates.slice(0, index).filter((newer) => wereUsedTogether(newer, logs));
    // The shorter log of another member would bring back what the longer one has deleted.
    if (rivals.length > 0)
      return advice`Skip this candidate if you have restored ${formatList(
        rivals.map(({ volume }) => volume),
        'or',
      )}. It was in use at the same time, until ${time}, so it is another member's copy or another project's: ${preview}`;
    if (index > 0) return advice`Then do the same with the next candidate, last written at ${time}: ${preview}`;
    return advice`Do not prune volumes. Preview the newest candidate, last written at ${time}. Only if the writes are yours, and nobody has undone them on purpose, stop any ${ANY_APPLICATION} (see ${ANY_PAGE}), and repeat the command without --dry-run: ${preview}`;
  });
  return lost.isCutShort ? [SEARCH_AGAIN, ...previews] : previews;
}

/** A restore starts from the newest snapshot that it finds, so an older one is copied to a folder first. */
function suggestPreview(lost: LostLogs, logs: UnusedFolder): Suggestion {
  const restore = (...snapshotFlags: string[]): Suggestion =>
    cmd`zkd znode restore / ${snapshotFlags} --from-volume ${logs.volume} --lost-writes --dry-run`;
  const snapshot = findContinuedSnapshot(lost, logs);
  const data = snapshot && findDataStorage(snapshot.server)?.data;
  if (!data) return restore();
  const container = labelOf(snapshot.server);
  if (!snapshot.isSuperseded && data.volume !== undefined) return restore('--from-volume', data.volume);
  if (!snapshot.isSuperseded) return restore('--from-container', `${container}:${data.folder}`);
  const original = `${container}:${posix.join(data.folder, VERSION_FOLDER, snapshot.name ?? '')}`;
  const copy = `${container}-${snapshot.name}`;
  const keepOutOfGit = cmd`sh -c ${'echo "*" >"$0"'} ${copy}/.gitignore`;
  const preparations = [cmd`mkdir -p -m 700 ${copy}`, keepOutOfGit, cmd`docker cp ${original} ${copy}`];
  return joinSuggestions([...preparations, restore('--from-dir', copy)], ' && ');
}

/** Suggests moving the logs to a named volume. All members share the step, with a placeholder for their names. */
function suggestNamedVolume(server: ServerFacts, mountPoint: string, { affected }: LostLogs): Suggestion {
  const name = affected.length > 1 ? 'NAME' : labelOf(server);
  const source = { mount: ['--volumes-from', `${name}:ro`], path: mountPoint };
  // The volume with the old logs may have the usual name.
  const usualNames = affected.map((member) => `${labelOf(member)}-datalog`);
  const volume = `${name}-datalog${findFreeSuffix(server, usualNames)}`;
  return suggestNewVolume(server, { name, source, volume, mountPoint });
}
