/** What the random drills of ensembles and of services share: seeds, transcripts, and zkd's suggestions. */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { FailureDocument } from '../scenario.js';
import type { CommandResult } from './drill-recovery.js';

/** Yields the seeds of a soak run. ZKD_SEED sets the first one, and ZKD_DRILL_MINUTES the length of the run. */
export function* seedsOfSoakRun(): Generator<number> {
  const endsAt = Date.now() + Number(process.env['ZKD_DRILL_MINUTES'] ?? 20) * 60_000;
  const firstSeed = process.env['ZKD_SEED'] ?? 1;
  for (let seed = firstSeed === 'random' ? Date.now() % 1e9 : Number(firstSeed); Date.now() < endsAt; seed += 1)
    yield seed;
}

/** Returns the plan of the round with this seed. */
export async function generatePlan<Plan>(plans: fc.Arbitrary<Plan>, seed: number): Promise<Plan> {
  const [plan] = await fc.sample(fc.noBias(plans), { seed, numRuns: 1 });
  if (!plan) throw new Error('No round was generated');
  return plan;
}

interface Round {
  readonly transcript: readonly string[];
  play(seed: number): Promise<void>;
}

/** Plays a round. A failure lists its seed and all of its steps. */
export async function playRound<Played extends Round>(round: Played, seed: number): Promise<Played> {
  try {
    await round.play(seed);
    return round;
  } catch (cause) {
    throw new Error([`Round ${seed}:`, ...round.transcript].join('\n'), { cause });
  }
}

const errorOf = ({ document }: CommandResult): FailureDocument | undefined =>
  (document as { error?: FailureDocument }).error;

export const suggestionsOf = (result: CommandResult): readonly string[] => errorOf(result)?.suggestions ?? [];

export const warningsOf = ({ stderr }: CommandResult): string[] =>
  stderr.split('\n').filter((line) => line.startsWith('Warning'));

/** Adds a command's outcome to the transcript, and checks that zkd has foreseen it. */
export function recordOutcome(transcript: string[], command: string, result: CommandResult): void {
  const message = errorOf(result)?.message.replace(/\n +\|.*/g, '') ?? '';
  transcript.push(`${command}: ${result.exitCode} ${message}`);
  expect([1, 2], 'a failure that zkd has not foreseen').not.toContain(result.exitCode);
}
