/** Reports the data that earlier containers have left. Only evidence of a loss leads to steps that use it. Pure. */
import { advice, type Suggestion } from '../../../runtime/text/suggestion.js';
import { hasSnapshots } from '../../data/index.js';
import { formatPaths } from '../causes/storage.js';
import { formatAgo } from '../checks/age.js';
import { describeData, suggestPreview, suggestRestore } from '../checks/missing-data.js';
import type { Facts } from '../facts.js';
import { ranked, warn, type OptionalCheck } from '../finding.js';
import { isRelease34 } from '../members.js';
import { findLostLogs } from '../replaced-logs.js';
import type { Candidate } from './tree-outline.js';
import { findCommonProject, suggestStartingApplications, suggestWayBack } from './way-back.js';

const CUT_SHORT = 'The search of unused volumes was cut short';

export const checkEarlierData: OptionalCheck = (facts) => {
  const data = chooseByEvidence(facts);
  if (!data) return undefined;
  const sentences = [
    `ZooKeeper has started without its earlier data: ${describeEvidence(data, facts)}`,
    ...(facts.earlierData?.isCutShort ? [CUT_SHORT] : []),
  ];
  return ranked(warn(sentences.join('. '), ...suggestRecovery(data, facts)), {
    rank: 'data',
    explains: ['lost-data', 'client-ahead'],
    movesData: canStartOn(data, facts),
  });
};

const canStartOn = ({ snapshots }: Candidate, { servers }: Facts): boolean =>
  hasSnapshots(snapshots) || servers.every(isRelease34);

/** `afterRestore` follows a restore into the running servers. A start on new volumes needs no such steps. */
export function suggestRecovery(data: Candidate, facts: Facts, afterRestore: readonly Suggestion[] = []): Suggestion[] {
  const preview = suggestPreview(data);
  const restore = [
    advice`Do not prune volumes. These servers cannot start without a snapshot, so bring the znodes back, which also reverts their later values: ${suggestRestore(data)}`,
    ...afterRestore,
    suggestStartingApplications(data, findCommonProject(facts.servers)),
  ];
  const [first, ...rest] = canStartOn(data, facts) ? suggestWayBack(data, facts) : restore;
  if (!first)
    return [
      advice`Do not prune volumes. The steps back require the files of all members. To see that data: ${preview}`,
    ];
  const warning = data.evidence.isUnique
    ? ''
    : advice`Other projects can use that name too, so check that "${preview}" shows your znodes. `;
  return [advice`${warning}${first}`, ...rest];
}

/** Returns the earlier data that has an id which a client needs, and which no other project can have. */
export function findIdentifiedData(facts: Facts): Candidate | undefined {
  const data = chooseByEvidence(facts);
  return data?.evidence.isUnique ? data : undefined;
}

/** Returns the latest data with the evidence, unless unrelated trees have a name that is not unique. */
function chooseByEvidence({ earlierData }: Facts): Candidate | undefined {
  const [latest, ...others] = earlierData?.candidates ?? [];
  const isRelated = ({ visitor }: Candidate): boolean =>
    [...visitor.topLevel].some(([path, createdMs]) => latest?.visitor.topLevel.get(path) === createdMs);
  return latest?.evidence.isUnique || others.every(isRelated) ? latest : undefined;
}

/** Returns one line about a search that has found no evidence. */
export function noteEarlierData(facts: Facts): string | undefined {
  if (!facts.earlierData || chooseByEvidence(facts)) return undefined;
  const { unmatchedClues, isCutShort } = facts.earlierData;
  const [clue] = unmatchedClues;
  const limit = isCutShort ? ` ${CUT_SHORT}.` : '';
  if (!clue) return undefined;
  const needed = `${clue.subject} ${clue.value}`;
  if (!findLostLogs(facts)?.candidates.length) return `zkd has found no unused volume with ${needed}.${limit}`;
  // The search cannot load logs that continue a snapshot of the running servers.
  return `A candidate for the lost logs may have ${needed}. If its preview keeps the current value of that znode, restore only that path, without --lost-writes.${limit}`;
}

export function describeEvidence(data: Candidate, { nowMs }: Facts): string {
  const { reporter, subject, value } = data.evidence;
  const paths = formatPaths([...data.visitor.topLevel.keys()].sort());
  const source = `${describeData(data)} (last written ${formatAgo(nowMs - data.timeMs)}, with ${paths})`;
  return `${reporter} needs ${subject} ${value}, which is in ${source}`;
}
