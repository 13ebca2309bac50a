/** Plans TLS changes: the setup of a new ensemble, the next step of a conversion, user changes, and renewals. */
import { ZkdError } from '../../errors.js';
import { membershipOf } from '../model/members.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import { describeKeyChanges, keyStateOf } from '../model/rotation.js';
import { TLS_STEPS, describeUserChanges, isRenewalDue, type Security, type TlsStep } from '../model/security.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { planUserUpdates, withRemovals, type UserUpdate } from './plan-users.js';
import type { UpRequest } from './up-request.js';
import { compareVersions } from '../../runtime/text/versions.js';
import { isLoopback } from '../../runtime/loopback.js';
import { parseConnections, type ClientConnection } from '../../zookeeper/index.js';
import type { MemberView } from '../health/member-view.js';
import { hasBadCertificate } from '../../servers/health/index.js';
import type { MemberTrust } from '../topology/member-trust.js';
import type { Consequence } from '../model/consequence.js';
import { topologyOf } from '../topology/topology-of.js';

export interface SecurityPlan {
  readonly security: Security;
  /** The members that have to restart although their labels are up to date, with the reason. */
  readonly restarts: ReadonlyMap<number, string>;
  /**
   * The updates for members on one engine whose files list other users than the record. On a swarm, such a difference
   * shows in the members' labels instead.
   */
  readonly userUpdates?: ReadonlyMap<number, UserUpdate>;
  readonly questions: readonly Consequence[];
}

/**
 * Returns the next security state. A conversion to TLS advances only when every member has completed the current step.
 * Pure.
 */
export function nextSecurity(
  { name, explicitSettings, allowPlain, users = (current) => current }: UpRequest,
  { record, members }: ObservedEnsemble,
  engineName: string | null,
): Security | undefined {
  const before = record?.security;
  if (before && (explicitSettings.secure === false || (allowPlain && before.step === 'only')))
    throw new ZkdError('refused', `Ensemble "${name}" is secure, and cannot be opened to plain clients again`, {
      suggestions: ['Restore a backup of it into a new ensemble, with --no-secure'],
      details: { cluster: name },
    });
  if (allowPlain && !explicitSettings.secure) throw new ZkdError('usage', '--allow-plain requires --secure');
  const requestedGoal = allowPlain ? 'both' : 'only';
  const goal = explicitSettings.secure ? requestedGoal : before?.goal;
  if (!goal) return undefined;
  const newNames = engineName ? topologyOf(record?.settings ?? explicitSettings).certificateNamesFor(engineName) : [];
  const engineNames = [...new Set([...(before?.engineNames ?? []), ...newNames])];
  if (!before) return { step: record ? 'prepared' : goal, goal, engineNames, users: users([]) };
  const { members: staying, joining, leaving } = membershipOf(record);
  const isStepComplete =
    joining.length + leaving.length === 0 &&
    staying
      .flatMap(({ id }) => members.get(id) ?? [])
      .every(({ container }) => readRecord(container.labels)?.security?.step === before.step);
  const step = isStepComplete && before.step !== goal ? TLS_STEPS[TLS_STEPS.indexOf(before.step) + 1] : undefined;
  return { ...before, step: step ?? before.step, goal, engineNames, users: users(before.users) };
}

/** Rejects a conversion on releases before 3.8, on which it is untested. */
export function refuseUnsupportedVersion(name: string, version: string | null): void {
  if (version === null || compareVersions(version, '3.8') >= 0) return;
  throw new ZkdError(
    'refused',
    `Ensemble "${name}" runs ZooKeeper ${version}, but a conversion to TLS requires 3.8 or later`,
    {
      suggestions: ['Restore a backup of it into a new ensemble, with --secure'],
      details: { cluster: name },
    },
  );
}

const MAX_LISTED_SESSIONS = 10;

/** Describes what closing the plain ports means. `responses` has each member's response to `cons`, if it sent one. */
export function describeClosing(responses: readonly (string | undefined)[]): Consequence {
  return {
    kind: 'close-plain-ports',
    text: `that clients without a certificate are locked out, unless you use --allow-plain (current sessions: ${formatSessions(responses)})`,
  };
}

function formatSessions(responses: readonly (string | undefined)[]): string {
  const connections = responses.flatMap((response) => parseConnections(response ?? ''));
  if (connections.length === 0) return responses.every(Boolean) ? 'none' : 'unknown';
  const listed = connections.slice(0, MAX_LISTED_SESSIONS).map(formatSession);
  const omitted = connections.length - listed.length;
  if (omitted > 0) listed.push(`${omitted} more`);
  return listed.join(', ');
}

function formatSession({ session, address }: ClientConnection): string {
  const host = address.slice(0, address.lastIndexOf(':'));
  return `${session} from ${host}`;
}

const STEP_DESCRIPTIONS: Readonly<Record<TlsStep, string>> = {
  prepared: 'accept TLS',
  both: 'TLS between members',
  only: 'close the plain ports',
};

/** Describes how a member's security settings differ from the record. */
export function securityChanges({ security: own }: EnsembleRecord, { security, settings }: EnsembleRecord): string[] {
  if (!security) return [];
  // If zkd can write the members' files, a change of users needs no new container, so it is not listed here.
  const { hasFileAccess } = topologyOf(settings);
  const newNames = own ? security.engineNames.filter((name) => !own.engineNames.includes(name)) : [];
  return [
    ...(own?.step === security.step ? [] : [STEP_DESCRIPTIONS[security.step]]),
    ...(settings.ephemeral ? [] : describeKeyChanges(keyStateOf(own), keyStateOf(security))),
    ...newNames.map((name) => `tls-name ${name}`),
    ...(hasFileAccess ? [] : describeUserChanges(own?.users ?? [], security.users)),
  ];
}

/** Formats the remaining steps of a conversion as lines of a plan. */
export function formatRemainingTlsSteps({ security }: EnsembleRecord): string[] {
  if (!security) return [];
  const remaining = TLS_STEPS.slice(TLS_STEPS.indexOf(security.step) + 1, TLS_STEPS.indexOf(security.goal) + 1);
  return remaining.map((step) => `then replace each member again: ${STEP_DESCRIPTIONS[step]}`);
}

/** Returns a warning if the change publishes a plain port on an address other than loopback. */
export function checkPlainExposure(
  before: EnsembleRecord | undefined,
  { settings: { bind }, security }: EnsembleRecord,
): string[] {
  if (security || isLoopback(bind) || before?.settings.bind === bind) return [];
  return [
    `Every machine that can reach the ports on ${bind} can read and write all data. Use --secure to allow only known users`,
  ];
}

/** The state that was read from the members of an existing ensemble. */
interface SecurityInput {
  readonly members: readonly MemberView[];
  /** The members whose trusted users differ from the desired ones. */
  readonly outdatedTrust: readonly MemberTrust[];
  /** The ids of the members whose keys are out of date. */
  readonly withOldKeys: readonly number[];
  readonly questions: SecurityPlan['questions'];
}

/** Decides which members of an existing ensemble have to restart or reload their users. */
export function buildSecurityPlan(
  record: EnsembleRecord,
  observed: ObservedEnsemble,
  security: Security,
  { members, outdatedTrust, withOldKeys, questions }: SecurityInput,
): SecurityPlan {
  const dueForRenewal = members.filter(
    ({ health }) => hasBadCertificate(health) || (health.expiresAt && isRenewalDue(health.expiresAt)),
  );
  const restarts = new Map([
    ...withOldKeys.map((id) => [id, 'rotate the keys'] as const),
    ...dueForRenewal.map(({ id }) => [id, 'a new certificate'] as const),
  ]);
  const updatableInPlace = topologyOf(record.settings).hasFileAccess ? outdatedTrust : [];
  const userUpdates = planUserUpdates(observed, security, updatableInPlace, members);
  return { security: withRemovals(observed, security, outdatedTrust), restarts, userUpdates, questions };
}
