/** Defines the scenarios of a drill and their results. Pure. */
import { ZkdError } from '../../errors.js';
import { FAULT_ROLES, MEMBER_FAULTS, type MemberFault } from '../model/fault.js';

export type Scenario = { readonly name: string } & (
  | { readonly kind: 'expire' }
  | { readonly kind: MemberFault; readonly target: (typeof FAULT_ROLES)[number] }
);

const SCENARIOS: readonly Scenario[] = [
  ...MEMBER_FAULTS.flatMap((kind) => FAULT_ROLES.map((target) => ({ name: `${kind}-${target}`, kind, target }))),
  { name: 'expire', kind: 'expire' },
];

/**
 * The scenarios that run by default. Those that kill members come last, because a write that a member holds only in
 * memory goes missing only when that member restarts.
 */
const DEFAULT_SCENARIOS = [
  'pause-leader',
  'isolate-follower',
  'isolate-leader',
  'expire',
  'kill-follower',
  'kill-leader',
  'kill-majority',
];

export function chooseScenarios(names: readonly string[], hasCommand: boolean): Scenario[] {
  const defaults = DEFAULT_SCENARIOS.filter((name) => hasCommand || name !== 'expire');
  return (names.length > 0 ? names : defaults).map(findScenario);
}

function findScenario(name: string): Scenario {
  const scenario = SCENARIOS.find((candidate) => candidate.name === name);
  if (scenario) return scenario;
  const known = SCENARIOS.map((candidate) => candidate.name);
  throw new ZkdError('usage', `Scenario ${JSON.stringify(name)} does not exist: use one of ${known.join(', ')}`, {
    details: { known },
  });
}

/** Returns whether the scenario cannot run on an ensemble with one voting member. */
export function needsSeveralVoters(scenario: Scenario): boolean {
  if (scenario.kind === 'expire') return false;
  return scenario.kind === 'isolate' || scenario.target === 'follower';
}

export interface ScenarioResult {
  readonly name: string;
  readonly status: 'passed' | 'failed' | 'not-run';
  /** Why the scenario failed or was not run. */
  readonly causes: readonly string[];
  /** The warnings of the scenario, for example that the fault may not have tested the command. */
  readonly warnings: readonly string[];
  /** The members that the fault affected. Empty if the fault was not started. */
  readonly members: readonly number[];
  readonly leaderBefore: number | null;
  readonly leaderAfter: number | null;
  /** The longest time in which no member acknowledged a write. */
  readonly outageMs: number | null;
  /** The time from the start of healing until all members were in sync, or null if they did not recover. */
  readonly wholeAfterMs: number | null;
  readonly acknowledged: number;
  /** The number of writes without a response. They may or may not have been applied. */
  readonly unknown: number;
  /**
   * The number of acknowledged writes that are missing after this scenario, not counting those that an earlier scenario
   * reported. Null if the number is unknown.
   */
  readonly lost: number | null;
  readonly commandExitCode: number | null;
  readonly tookMs: number;
}

export const notRunResult = ({ name }: Scenario, cause: string): ScenarioResult => ({
  name,
  status: 'not-run',
  causes: [cause],
  warnings: [],
  members: [],
  leaderBefore: null,
  leaderAfter: null,
  outageMs: null,
  wholeAfterMs: null,
  acknowledged: 0,
  unknown: 0,
  lost: null,
  commandExitCode: null,
  tookMs: 0,
});

export const hasHadFault = ({ members }: ScenarioResult): boolean => members.length > 0;

/** Returns the longest period between `from` and `to` that contains none of the timestamps, which must be sorted. */
export function longestGap(timestamps: readonly number[], from: number, to: number): number {
  const ends = [...timestamps.filter((timestamp) => timestamp > from && timestamp < to), to];
  const gaps = ends.map((end, index) => end - (ends[index - 1] ?? from));
  return Math.round(gaps.reduce((longest, gap) => Math.max(longest, gap), 0));
}
