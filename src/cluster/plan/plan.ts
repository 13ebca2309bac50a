/**
 * Compares the requested ensemble with the observed one and plans the changes. Pure: uses no engine, clock or random
 * numbers. The plan can be formatted as text, which `--dry-run` prints and tests check.
 */
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { COMPOSE_LABEL, type NetworkSummary } from '../../engine/index.js';
import {
  changedRecord,
  describeSideEffects,
  imageDifference,
  outdatedMembers,
  refuseImmutableChanges,
} from './change.js';
import { findDifferences, type SettingDifference } from '../model/differences.js';
import { firstPort, membershipOf, desiredMember, desiredMembers, type MemberLocations } from '../model/members.js';
import { quorumOf } from '../../servers/health/index.js';
import { networkName } from '../model/names.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';
import { formatOperation, type Operation, type OperationPlan } from './operations.js';
import { describeAliasConsequences, refuseAliasRemoval } from './plan-alias.js';
import { planOperations } from './plan-operations.js';
import { ensembleExistsError, refuseEphemeralLoss, refusePortChange, refuseConflicts } from './plan-guards.js';
import { describeRollOutage, type ClusterHealth } from './plan-roll.js';
import type { PrivateValues } from '../model/private-values.js';
import { withPrivateValues, type EnsembleRecord } from '../model/record.js';
import { checkSettings } from '../model/check-settings.js';
import { DEFAULT_SETTINGS, SETTINGS, mergeSettings, type ExplicitSettings } from '../model/settings.js';
import type { Consequence } from '../model/consequence.js';
import { checkPlainExposure, type SecurityPlan } from './plan-security.js';
import { formatCount } from '../../runtime/text/plural.js';

export interface PlanRequest {
  readonly name: string;
  /** `run` creates a new ensemble; `up` creates or updates one. */
  readonly mode: 'up' | 'run';
  /** The user's settings, in which each secret is replaced with a reference to one of `privateValues`. */
  readonly explicitSettings: ExplicitSettings;
  readonly privateValues?: PrivateValues;
  readonly acceptDataLoss: boolean;
  /** Whether additional members are going to join. */
  readonly isGrowing?: boolean;
  /** Identity, ports and image of a new ensemble. For an existing one, its ports and image after the change. */
  readonly creation: MemberLocations & Pick<EnsembleRecord, 'ensemble' | 'image' | 'owner' | 'project'>;
  readonly tls?: SecurityPlan;
  /** Health of the members; needed only if members are replaced. */
  readonly health?: ClusterHealth;
  /** The consequences that the user has to confirm if the image changes. */
  readonly upgrade?: readonly Consequence[];
  /** The consequences that the user has to confirm before a new ensemble is created. */
  readonly creationQuestions?: readonly Consequence[];
}

export interface Plan extends OperationPlan {
  /** Whether the plan creates a new ensemble. */
  readonly isCreation: boolean;
  /** Settings of the existing ensemble that change. */
  readonly differences: readonly SettingDifference[];
  /** The consequences that the user has to confirm first. */
  readonly questions: readonly Consequence[];
  readonly warnings: readonly Suggestion[];
}

/** Makes the plan. Throws `conflict` or `refused`, before any change, if it must not be applied. */
export function planEnsemble(request: PlanRequest, observed: ObservedEnsemble): Plan {
  const { name, explicitSettings, acceptDataLoss, health = NONE_HEALTHY } = request;
  const userUpdates = request.tls?.userUpdates;
  const isCreation = observed.record === undefined;
  if (request.mode === 'run' && !isCreation) throw ensembleExistsError(name, observed);
  const differences = observed.record ? allDifferences(request, observed.record, observed) : [];
  refuseImmutableChanges(name, differences);
  const described = observed.record
    ? changedRecord(observed.record, differences, {
        explicitSettings,
        ...request.creation,
        security: request.tls?.security,
      })
    : newRecord(request);
  const record = withPrivateValues(described, request.privateValues);
  const members = desiredMembers(record);
  // No client depends on the ports of an ensemble that was never started.
  const startedRecord = isNeverStarted(observed) ? undefined : observed.record;
  refuseAliasRemoval(startedRecord, record);
  refuseConflicts(name, record, members, observed);
  const network = record.settings.network ?? networkName(name);
  const outdated = outdatedMembers(record, members, observed, request);
  if (!isNeverStarted(observed)) refusePortChange(name, record, members, observed);
  const replaced = outdated.filter(({ keepsContainer }) => !keepsContainer);
  if (record.settings.ephemeral && !acceptDataLoss) refuseEphemeralLoss(name, members, replaced, health);
  return {
    record,
    members,
    isCreation,
    network,
    operations: [
      ...planOperations({ name, record, members, network, observed, outdated, health, acceptDataLoss, userUpdates }),
      ...startChangingMembers(record, observed),
    ],
    differences,
    questions: [
      ...(request.tls?.questions ?? []),
      ...describeAliasConsequences(startedRecord, record),
      ...(isCreation ? (request.creationQuestions ?? []) : []),
      ...(outdated.length > 0 ? [...(request.upgrade ?? []), ...describeRollOutage(members, outdated, health)] : []),
    ],
    warnings: [
      ...(observed.record ? describeSideEffects(observed.record, record) : checkEvenSize(record.settings.size)),
      ...checkPlainExposure(observed.record, record),
      ...(isCreation && !record.project ? checkComposeNetwork(name, observed.externalNetwork) : []),
    ],
  };
}

/**
 * Plans to start stopped members that are joining or leaving, if the others may not form a quorum without them. After
 * an interrupted resize, the servers may still depend on these members.
 */
function startChangingMembers(record: EnsembleRecord, { members: existing }: ObservedEnsemble): Operation[] {
  const { members, joining, leaving } = membershipOf(record);
  const isVoter = ({ role }: { readonly role: string }): boolean => role === 'participant';
  const changingVoters = [...joining, ...leaving].filter(isVoter);
  const stayingVoters = members.filter(isVoter).length;
  if (stayingVoters >= quorumOf(stayingVoters + changingVoters.length)) return [];
  const stopped = changingVoters.filter(({ id }) => existing.get(id)?.container.state === 'exited');
  return stopped.map((entry) => ({
    key: `start-${entry.id}`,
    after: [],
    kind: 'start-member',
    member: desiredMember(record, entry),
    cause: 'the other members may need it for a quorum',
  }));
}

const NONE_HEALTHY: ClusterHealth = { leader: null, healthy: new Set(), unknown: [] };

const allDifferences = (
  { explicitSettings, creation }: PlanRequest,
  existing: EnsembleRecord,
  observed: ObservedEnsemble,
): SettingDifference[] => [
  ...findDifferences(explicitSettings, existing),
  ...imageDifference(existing, explicitSettings, creation.image, observed),
  ...(isNeverStarted(observed) && typeof explicitSettings.clientPort !== 'number'
    ? portDifference(existing, creation)
    : []),
];

/** Returns the change of ports for an ensemble that was never started, if its recorded ports are no longer free. */
function portDifference(existing: EnsembleRecord, { ports }: PlanRequest['creation']): SettingDifference[] {
  const current = String(firstPort(existing));
  const desired = String(firstPort({ ...existing, ports }));
  return current === desired ? [] : [{ setting: SETTINGS.clientPort.flag, is: current, wanted: desired }];
}

/** Returns whether the plan needs the members' health, because some members have to be replaced. */
export function needsHealth(request: PlanRequest, observed: ObservedEnsemble): boolean {
  if (!observed.record) return false;
  const record = changedRecord(observed.record, allDifferences(request, observed.record, observed), {
    explicitSettings: request.explicitSettings,
    ...request.creation,
    security: request.tls?.security,
  });
  return outdatedMembers(record, desiredMembers(record), observed, request).length > 0;
}

function newRecord({ name, explicitSettings, creation, tls }: PlanRequest): EnsembleRecord {
  const settings = mergeSettings(DEFAULT_SETTINGS, explicitSettings);
  checkSettings(settings);
  return {
    cluster: name,
    ensemble: creation.ensemble,
    ...(creation.owner && { owner: creation.owner }),
    ...(creation.project && { project: creation.project }),
    settings,
    ports: creation.ports,
    image: creation.image,
    revision: 1,
    ...(tls && { security: tls.security }),
    ...(creation.hosts && { hosts: creation.hosts }),
  };
}

/** Returns a warning if the members will prevent Compose from removing a network that it created. */
function checkComposeNetwork(name: string, network: NetworkSummary | undefined): Suggestion[] {
  const project = network?.labels[COMPOSE_LABEL.project];
  if (!network || project === undefined) return [];
  return [
    advice`Network ${network.name} belongs to the compose project ${project}, so "docker compose down" cannot remove it until you run "${cmd`zkd cluster down ${name}`}". To avoid that, leave out --network, and declare ${networkName(name)} as an external network of the project`,
  ];
}

/** Returns a warning if the number of voting members is even. */
export function checkEvenSize(size: number): string[] {
  if (size % 2 === 1) return [];
  const toleratedFailures = size - quorumOf(size);
  return [
    `${size} voting members tolerate ${formatCount(toleratedFailures, 'failure')}, the same as ${size - 1}, so an odd size is better`,
  ];
}

/** Formats the plan, one line per operation, in an order in which they can run. Empty if there is nothing to do. */
export function formatPlan(plan: OperationPlan): string[] {
  return plan.operations.map((operation) => formatOperation(operation, plan.record.settings.bind));
}
