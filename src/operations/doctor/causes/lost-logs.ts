/** Reports what the servers have lost, because their new containers have started without the transaction logs. Pure. */
import { formatCount, formatList, pluralize } from '../../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { Facts, LostChange, LostZnodes } from '../facts.js';
import { fail, ranked, warn, type Finding } from '../finding.js';
import { labelOf } from '../members.js';
import { findLostLogs, type LostLogs } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage } from '../storage.js';
import { suggestNamedVolume, suggestRecovery } from './restore-logs.js';
import { formatPaths, formatVolume } from './storage.js';

/** More steps would not fit into the conclusion. This limits only what is printed, and never what is read. */
const MAX_PRINTED_VOLUMES = 3;
const UNCHECKED = 'and zkd could not check which writes are missing';
const EFFECTS: Readonly<Record<LostChange['kind'], string>> = {
  write: 'these znodes are missing or outdated',
  delete: 'these deleted znodes exist again',
  acl: 'these znodes have an outdated ACL',
  hidden: 'zkd could not check the changes of these znodes, which their ACLs hide',
};

interface Loss {
  readonly status: 'fail' | 'warn';
  /** Continues the sentence that says which volume was replaced. */
  readonly description: string;
  readonly steps: readonly Suggestion[];
  /** Whether some losses have no step yet, and need another run of the doctor. Undefined if that is unknown. */
  readonly hasMoreSteps: boolean | undefined;
}

/** Reports that a server has started without its transaction logs, unless the live tree has all of their changes. */
export function reportReplacedLogs(server: ServerFacts, facts: Facts): Finding | undefined {
  const lost = findLostLogs(facts);
  const storage = findDataStorage(server);
  if (!lost?.affected.includes(server) || !storage) return undefined;
  const loss = describeLoss(lost, facts.lostZnodes);
  if (!loss) return undefined;
  const message = `${storage.logs.mountPoint} was replaced by a new anonymous volume, ${loss.description}`;
  const lastStep = suggestLastStep(loss, server, lost);
  if (loss.status === 'warn') return ranked(warn(message, ...loss.steps, lastStep), { rank: 'data', movesData: true });
  return ranked(fail(message, ...loss.steps, lastStep), { explains: ['copies', 'lost-data'], movesData: true });
}

/** Once the logs are on a named volume, the doctor no longer looks for the old ones. */
function suggestLastStep({ hasMoreSteps }: Loss, server: ServerFacts, lost: LostLogs): Suggestion {
  if (hasMoreSteps)
    return advice`Do not recreate the container yet, and run the doctor again for the remaining steps: ${cmd`zkd doctor`}`;
  const move = suggestNamedVolume(server, lost.affected.length > 1 ? 'NAME' : labelOf(server));
  return hasMoreSteps === false ? move : advice`Take this step only when no writes are missing. ${move}`;
}

function describeLoss(lost: LostLogs, lostZnodes: LostZnodes | undefined): Loss | undefined {
  if (lost.isCutShort) return describeFailedSearch(lost);
  if (!lostZnodes) return describeUncomparedLogs(lost);
  const { changes, unreadVolumes } = lostZnodes;
  if (changes.some(({ kind }) => kind === 'write')) return describeLostWrites(lost, lostZnodes);
  if (unreadVolumes.length > 0) return describeUnreadLogs(lost, lostZnodes);
  if (changes.length === 0) return undefined;
  const volumes = listVolumesOf(changes, lost);
  return {
    status: 'warn',
    description: `so ${describeChanges(changes)}. ${describeLocation(volumes)}`,
    steps: suggestRepeating(changes, lost),
    hasMoreSteps: volumes.length > MAX_PRINTED_VOLUMES,
  };
}

function describeLostWrites(lost: LostLogs, { changes, unreadVolumes }: LostZnodes): Loss {
  const writes = changes.filter(({ kind }) => kind === 'write');
  const restored = listVolumesOf(writes, lost);
  const unread = unreadVolumes.length > 0 ? `. zkd could not read all logs on ${formatVolumes(unreadVolumes)}` : '';
  return {
    status: 'fail',
    description: `so ${describeChanges(changes)}. ${describeLocation(restored)}${unread}`,
    steps: suggestRecovery({ ...lost, volumes: selectPrinted(restored) }, true),
    // A restore deletes no znode, and can bring back one that was deleted by hand. So the other steps come later.
    hasMoreSteps: restored.length > MAX_PRINTED_VOLUMES || writes.length < changes.length || unread !== '',
  };
}

function describeUnreadLogs(lost: LostLogs, { changes, unreadVolumes }: LostZnodes): Loss {
  const known = changes.length > 0 ? `. In addition, ${describeChanges(changes)}` : '';
  const previews = suggestRecovery({ ...lost, volumes: selectPrinted(unreadVolumes) }, false);
  return {
    status: 'fail',
    description: `${UNCHECKED}. ${describeLocation(unreadVolumes)}${known}`,
    steps: [...previews, ...suggestRepeating(changes, lost)],
    hasMoreSteps: undefined,
  };
}

function describeFailedSearch(lost: LostLogs): Loss {
  const volumes = selectOnePerRecreation(lost);
  const location = volumes.length > 0 ? `. Some of them are on ${formatVolumes(volumes)}` : '';
  const previews = suggestRecovery({ ...lost, volumes: selectPrinted(volumes) }, false);
  return {
    status: 'fail',
    description: `${UNCHECKED}, because the search of the unused volumes for the old transaction logs was cut short${location}`,
    steps: [
      'Do not prune volumes. Run the doctor again, with ZKD_DEBUG=1 to see why the search has failed',
      ...previews,
    ],
    hasMoreSteps: undefined,
  };
}

/** Each member has left a volume, and one preview for each time that the containers were recreated is enough. */
function selectOnePerRecreation({ volumes, affected }: LostLogs): string[] {
  const newestFirst = volumes.toReversed();
  return newestFirst.filter((_, index) => index % affected.length === 0).toReversed();
}

function describeUncomparedLogs(lost: LostLogs): Loss {
  const volumes = selectOnePerRecreation(lost);
  const previews = suggestRecovery({ ...lost, volumes: selectPrinted(volumes) }, false);
  const retry = advice`To give zkd more time to read the logs: ${cmd`zkd doctor --timeout 5m`}`;
  return {
    status: 'fail',
    description: `${UNCHECKED}. ${describeLocation(volumes)}`,
    steps: [...previews, retry],
    hasMoreSteps: undefined,
  };
}

/** Suggests how to repeat lost deletes and changes of ACLs. */
function suggestRepeating(changes: readonly LostChange[], lost: LostLogs): Suggestion[] {
  const certain = changes.filter(({ kind }) => kind !== 'hidden');
  const histories = selectPrinted(listVolumesOf(certain, lost)).map(
    (volume) => cmd`zkd znode history / --recursive --data --from-volume ${volume}`,
  );
  const steps = histories.map((history, index) =>
    index === 0
      ? advice`Do not prune volumes. If these changes are your own, repeat them with "zkd znode rm" or "zkd znode acl set". To see them: ${history}`
      : advice`Do the same with the logs of the next container: ${history}`,
  );
  if (certain.length === changes.length) return steps;
  return [...steps, 'Run the doctor again, and pass credentials with --auth-file'];
}

/** Returns the volumes that have these changes, the oldest first. */
function listVolumesOf(changes: readonly LostChange[], { volumes }: LostLogs): string[] {
  const affected = new Set(changes.map(({ volume }) => volume));
  return volumes.filter((volume) => affected.has(volume));
}

const selectPrinted = (volumes: readonly string[]): string[] => volumes.slice(0, MAX_PRINTED_VOLUMES);

function describeChanges(changes: readonly LostChange[]): string {
  const effects = Object.entries(EFFECTS).flatMap(([kind, effect]) => {
    const paths = changes.filter((change) => change.kind === kind).map(({ path }) => path);
    return paths.length > 0 ? `${effect}: ${formatPaths(paths)}` : [];
  });
  return effects.join('; ');
}

const describeLocation = (volumes: readonly string[]): string =>
  `The old transaction logs are on ${formatVolumes(volumes)}`;

function formatVolumes(volumes: readonly string[]): string {
  const printed = selectPrinted(volumes).map(formatVolume);
  const names = `the unused ${pluralize(printed.length, 'volume')} ${formatList(printed)}`;
  const restCount = volumes.length - printed.length;
  return restCount > 0 ? `${names}, and on ${formatCount(restCount, 'more volume')}` : names;
}
