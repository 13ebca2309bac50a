/** Reports the writes that are in the files of a server, but not in the data of the quorum. Pure. */
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import {
  findElectionLoss,
  type QuorumComparison,
  type ServerCopy,
  type UnservedWrites,
} from '../../../servers/copies/index.js';
import { describeOmission, describeWrites, formatBranchName, type Stock } from '../../../zookeeper/files/index.js';
import { epochOf } from '../../../zookeeper/index.js';
import type { Facts } from '../facts.js';
import { fail, OUTAGE_SYMPTOMS, ranked, type Finding } from '../finding.js';
import { isAvailable, labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

export type ExaminedCopy = ServerCopy & { readonly server: ServerFacts };
export type Comparison = QuorumComparison<ExaminedCopy>;

export const RESCUE = cmd`zkd cluster rescue --runbook recover.sh`;

/** Returns the failure for writes that the quorum has lost, or that the next one would lose. */
export function reportLoss(
  stock: Stock<ExaminedCopy>,
  { lost }: Comparison,
  { servers, voters }: Facts,
): Finding | undefined {
  const hasQuorum = servers.some(isAvailable);
  const loss = hasQuorum ? lost[0] : findElectionLoss(stock);
  if (!loss) return undefined;
  const { server, isObserver } = loss.copy;
  const hasAllVoters = stock.copies.filter((copy) => !copy.isObserver).length >= voters;
  if (!hasQuorum && isObserver && !hasAllVoters) return undefined;
  const subject = hasQuorum ? 'the quorum has lost' : 'the next election would lose';
  const cause = `${subject} writes that were probably acknowledged: ${labelOf(server)} still has ${describeWrites(loss.writes)}`;
  const ensemble = server.runtime?.ensemble;
  const rescue = ensemble === undefined ? RESCUE : cmd`zkd cluster rescue ${ensemble}`;
  const keepCurrent = `To keep the current data instead, copy the files of ${labelOf(server)} before a purge removes these writes`;
  const finding = fail(cause, rescue, ...(isAvailable(server) ? [keepCurrent] : []));
  return ranked(finding, { rank: 'data', explains: OUTAGE_SYMPTOMS });
}

/** Returns the flag with which a rescue keeps dropped writes, if the id of their server is known. */
function formatChoice({ copy, writes }: UnservedWrites<ExaminedCopy>): string[] {
  return copy.myId === undefined ? [] : ['--from-member', formatBranchName(String(copy.myId), writes.last)];
}

export const describeDropped = ({ dropped }: Comparison): string[] =>
  dropped.map((unserved) => {
    const omission = describeOmission({ kind: 'dropped', writes: unserved.writes }, [labelOf(unserved.copy.server)]);
    const choice = formatChoice(unserved);
    return choice.length > 0 ? `${omission} (a rescue selects that branch with ${String(cmd`${choice}`)})` : omission;
  });

/** Warns about members that would lose their last writes when they join. A short loss leaves the same files. */
export const suggestKeepingDropped = ({ dropped }: Comparison): Suggestion[] =>
  dropped
    .filter(({ copy, writes }) => !isAvailable(copy.server) && !hasFollowedSince(copy, writes.last))
    .map((unserved) => {
      const rescue = cmd`zkd cluster rescue --runbook recover.sh ${formatChoice(unserved)}`;
      return advice`That is normal for a member that crashed during a write. If the others were reset or restored, do not start ${labelOf(unserved.copy.server)}, and run: ${rescue}`;
    });

const hasFollowedSince = ({ inventory }: ServerCopy, zxid: bigint): boolean =>
  inventory.snapshots.some((snapshot) => epochOf(snapshot.zxid) > epochOf(zxid));
