/** Decides from the members' files whether a start would lose writes. Pure. */
import { ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import {
  compareWithQuorum,
  findElectionLoss,
  isMissingCommittedWrites,
  type UnservedWrites,
} from '../../servers/copies/index.js';
import { quorumOf } from '../../servers/health/index.js';
import { describeWrites, formatBranchName, Stock, type Source, type StoredCopy } from '../../zookeeper/files/index.js';

interface MemberSource extends Source {
  readonly id: number;
}

export interface PlannedStart {
  readonly name: string;
  readonly voters: readonly number[];
  readonly starting: readonly number[];
  readonly running: readonly number[];
  readonly serving: readonly number[];
}

type Loss = UnservedWrites<MemberSource>;

/** Returns the error (exit code 12) for a start that would lose writes. */
export function findStartLoss(start: PlannedStart, copies: readonly MemberSource[]): ZkdError | undefined {
  const { name, starting, serving } = start;
  const stock = new Stock(copies.map((copy) => ({ ...copy, isServed: serving.includes(copy.id) })));
  if (serving.length === 0) return findLossInElection(stock, start);
  const { lost } = compareWithQuorum(stock, ({ id }) => serving.includes(id));
  const loss = lost.find(({ copy }) => starting.includes(copy.id));
  return loss && startLossError(start, loss, 'the quorum', suggestChoice(name, loss));
}

function findLossInElection(stock: Stock<MemberSource>, start: PlannedStart): ZkdError | undefined {
  const { name, voters, starting, running } = start;
  const formsQuorum = (members: readonly MemberSource[]): boolean =>
    voters.filter((id) => members.some((member) => member.id === id)).length >= quorumOf(voters.length);
  const electors = stock.copies.filter(({ id }) => starting.includes(id) || running.includes(id));
  if (!formsQuorum(electors)) return undefined;
  const incomplete = electors.filter((copy) => isMissingCommittedWrites(stock, copy, formsQuorum));
  // These members may elect a leader before the others take part.
  const outvoted = formsQuorum(incomplete) ? findLargestLoss(stock, incomplete) : undefined;
  const loss = outvoted ?? findElectionLoss(stock) ?? findWritesBehindDamage(stock);
  if (!loss) return undefined;
  // A rescue leaves an ensemble alone whose best copy could also be elected.
  const repair = outvoted ? ['up', name, '--accept-data-loss', '--from-member', outvoted.copy.id] : ['rescue', name];
  return startLossError(start, loss, 'the next leader', [cmd`zkd cluster ${repair}`]);
}

function findLargestLoss(stock: Stock<MemberSource>, winners: readonly StoredCopy<MemberSource>[]): Loss | undefined {
  const losses = stock.copies.flatMap((copy) =>
    winners.flatMap(({ latest }) => stock.findMissingWrites(latest, [copy]) ?? []).map((writes) => ({ copy, writes })),
  );
  return losses.sort((a, b) => b.writes.count - a.writes.count)[0];
}

/** A server takes a hole in its newest log for the end of that log, and then uses the later zxids again. */
function findWritesBehindDamage(stock: Stock<MemberSource>): Loss | undefined {
  const [elected] = stock.copies.flatMap(({ latest }) => latest ?? []).sort((a, b) => compare(b.zxid, a.zxid));
  for (const copy of stock.copies) {
    const writes = copy.inventory.logs.at(-1)?.damage && stock.findMissingWrites(elected, [copy]);
    if (writes) return { copy, writes };
  }
  return undefined;
}

function suggestChoice(name: string, { copy: { id }, writes }: Loss): Suggestion[] {
  const branch = formatBranchName(String(id), writes.last);
  return [
    advice`To keep the current data, and set those files aside: ${cmd`zkd cluster up ${name} --rebuild ${id}`}`,
    advice`To go back to those writes: ${cmd`zkd cluster rescue ${name} --from-member ${branch} --dry-run`}`,
  ];
}

function startLossError(
  { name, starting }: PlannedStart,
  { copy, writes }: Loss,
  winner: string,
  suggestions: readonly Suggestion[],
): ZkdError {
  const subject = `Starting ${formatMemberIds(starting)} of ensemble "${name}"`;
  const cause = `member ${copy.id} has ${describeWrites(writes)}, which ${winner} would discard`;
  return new ZkdError('refused', `${subject} would lose writes that were probably acknowledged: ${cause}`, {
    suggestions,
    details: { cluster: name, members: starting },
  });
}
