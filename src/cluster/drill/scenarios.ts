/** The scenarios of a drill, and what is reported of each. Pure. */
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

/** Kills come last: a write that a member has not logged is missed only after its restart. */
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
  throw new ZkdError('usage', `Scenario ${JSON.stringify(name)} is not known: choose from ${known.join(', ')}`, {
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
  /** Why it has failed or was not run. */
  readonly causes: readonly string[];
  /** What zkd has warned about, such as doubts that the fault has tested the command. */
  readonly warnings: readonly string[];
  /** The members that the fault has hit. Empty if it was not started. */
  readonly members: readonly number[];
  readonly leaderBefore: number | null;
  readonly leaderAfter: number | null;
  /** The longest time in which no member acknowledged a write. */
  readonly outageMs: number | null;
  /** From the begin of the healing until all members were in sync; null if that did not happen. */
  readonly wholeAfterMs: number | null;
  readonly acknowledged: number;
  /** Writes without an answer. They may or may not be applied. */
  readonly unknown: number;
  /** Acknowledged writes that a member has lacked first after this scenario; null if that could not be checked. */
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

/** The longest part of the time between `from` and `to` that has none of these ascending moments. */
export function longestGap(timestamps: readonly number[], from: number, to: number): number {
  const ends = [...timestamps.filter((timestamp) => timestamp > from && timestamp < to), to];
  const gaps = ends.map((end, index) => end - (ends[index - 1] ?? from));
  return Math.round(gaps.reduce((longest, gap) => Math.max(longest, gap), 0));
}
