/** Recognises an ensemble that has lost all claims. It looks like a new one, but its StatefulSet is old. Pure. */
import { advice } from '../../../runtime/text/suggestion.js';
import { Unavailable } from '../../../servers/access/index.js';
import type { Facts } from '../facts.js';
import { fail, ranked, unknownBecause, type Finding } from '../finding.js';
import { hasEmptyTree } from '../members.js';
import { formatAgo } from './age.js';
import { RESTORE } from '../unreachable.js';
import { listOldestTransactions, startsFromNothing } from '../first-transactions.js';

/** How far the clock of a node may be behind that of the API server. */
const MAX_CLOCK_SKEW_MS = 10_000;

export function checkLostClaims({ servers, replacedClaims, nowMs }: Facts): Finding[] {
  if (!replacedClaims || !startsFromNothing(servers)) return [];
  if (replacedClaims instanceof Unavailable) {
    const { reason, fix } = replacedClaims;
    const message = `the ensemble has no znodes, and the age of its claims is unknown: ${reason}`;
    return servers.every(hasEmptyTree) ? [unknownBecause({ reason: message, fix })] : [];
  }
  const { sinceMs, setCreatedAtMs, acceptCommand } = replacedClaims;
  // New claims may have got the old files, for example from snapshots of the volumes.
  if (listOldestTransactions(servers).some(({ timeMs }) => timeMs < sinceMs - MAX_CLOCK_SKEW_MS)) return [];
  const claimAge = formatAgo(nowMs - sinceMs);
  const setAge = formatAgo(nowMs - setCreatedAtMs);
  const finding = fail(
    `the data has started over on new claims: the oldest was created ${claimAge}, but the StatefulSet ${setAge}`,
    advice`Restore a backup: ${RESTORE}`,
    'If you have none, a PersistentVolume in the state Released may still have the data',
    advice`If the ensemble is new, or you accept the loss: ${acceptCommand}`,
  );
  return [ranked(finding, { rank: 'data' })];
}
