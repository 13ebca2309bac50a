/** Detects a partition that drops packets. The connections for votes then stay open, so no error is logged. Pure. */
import type { LogAnalysis } from '../analyze.js';
import { showsServing, splitRuns } from '../server-state.js';

const VOTE = /^Notification: .*(?:n\.sid:(\d+),| (\d+) \(n\.sid\))/;
/** A member doubles its wait for votes, so this many take about three seconds. */
const MIN_UNANSWERED_ROUNDS = 4;

/** Returns whether a member that had been serving keeps sending its vote, and receives none from the others. */
export function receivesNoVotes({ entries }: LogAnalysis, ownId: number): boolean {
  const runs = splitRuns(entries);
  const run = runs.at(-1) ?? [];
  // A member that has never served since its start may as well be misconfigured.
  if (runs.length > 1 && !run.some(showsServing)) return false;
  const lastContact = run.findLastIndex((entry) => {
    const vote = VOTE.exec(entry.message);
    return vote ? Number(vote[1] ?? vote[2]) !== ownId : showsServing(entry);
  });
  const rounds = run.slice(lastContact + 1).filter(({ message }) => message.startsWith('Notification time out'));
  return rounds.length >= MIN_UNANSWERED_ROUNDS;
}
