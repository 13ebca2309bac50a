/**
 * Plans which containers to start. The result has the same form as the plans of `up`, so that both are applied in the
 * same way. Pure.
 */
import { isUp } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { noSuchMember } from '../observe/choose-members.js';
import type { DesiredMember } from '../model/members.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { networkName } from '../model/names.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { Operation, OperationPlan } from './operations.js';
import type { EnsembleRecord } from '../model/record.js';
import { membersOf, recordInUse } from '../observe/addresses.js';
import { pluralize } from '../../runtime/text/plural.js';

export interface StartPlan {
  readonly plan: OperationPlan;
  /** The requested members, in the requested order. */
  readonly chosen: readonly DesiredMember[];
}

/**
 * Decides which members to start. Throws if a container is missing or was never started, because only `up` can create
 * it.
 */
export function planStart(observed: ObservedEnsemble, record: EnsembleRecord, ids: readonly number[]): StartPlan {
  const members = membersOf({ ...observed, record: recordInUse(observed) });
  const find = (id: number): DesiredMember => {
    const member = members.find((other) => other.id === id);
    if (!member) throw noSuchMember(observed, id);
    return member;
  };
  const chosen = ids.length === 0 ? members : [...new Set(ids)].map(find);
  const stateOf = ({ id }: DesiredMember): string => observed.members.get(id)?.container.state ?? 'gone';
  const gone = chosen.filter((member) => ['gone', 'removing'].includes(stateOf(member)));
  if (gone.length > 0) throw missingContainersError(observed.name, gone, 'not-found');
  const unstarted = chosen.filter((member) => stateOf(member) === 'created');
  if (unstarted.length > 0) throw neverStartedError(observed.name, unstarted);
  const network = record.settings.network ?? networkName(observed.name);
  const operations = chosen.flatMap((member) => operationFor(member, observed, network));
  if (operations.length > 0) refuseMissingNetwork(observed, record, network);
  return {
    plan: { record, members, network, operations },
    chosen,
  };
}

function operationFor(member: DesiredMember, observed: ObservedEnsemble, network: string): Operation[] {
  const existing = observed.members.get(member.id);
  const base = { key: `start-${member.id}`, after: [], member };
  if (existing?.container.state === 'paused') return [{ ...base, kind: 'unpause-member' }];
  if (!existing || isUp(existing.container)) return [];
  // A container that was disconnected from its network while it was stopped could not reach the other members.
  if (!existing.container.networks.some(({ name }) => name === network))
    return [{ ...base, kind: 'reconnect-member', network }];
  const exitCode = existing.details?.exitCode ?? null;
  return [
    {
      ...base,
      kind: 'start-member',
      cause: exitCode === null ? existing.container.state : `exited with code ${exitCode}`,
    },
  ];
}

export function missingContainersError(
  name: string,
  members: readonly DesiredMember[],
  code: 'not-found' | 'conflict',
): ZkdError {
  const ids = members.map(({ id }) => id);
  const subject = `The ${pluralize(ids.length, 'container')} of ${formatMemberIds(ids)} of ensemble "${name}"`;
  return new ZkdError(code, `${subject} no longer ${pluralize(ids.length, 'exists', 'exist')}`, {
    suggestions: [cmd`zkd cluster up ${name}`],
    details: { cluster: name, members: ids },
  });
}

/**
 * Creates the error (exit code 12) for containers that were never started. Starting one would hide that the creation
 * was interrupted, and the image's entrypoint would create a configuration of its own.
 */
export function neverStartedError(name: string, members: readonly { readonly id: number }[]): ZkdError {
  const ids = members.map(({ id }) => id);
  const subject = `${pluralize(ids.length, 'Member')} ${ids.join(', ')} of ensemble "${name}"`;
  return new ZkdError('refused', `${subject} ${pluralize(ids.length, 'was', 'were')} never started`, {
    suggestions: [cmd`zkd cluster up ${name}`],
    details: { cluster: name, members: ids },
  });
}

function refuseMissingNetwork(
  { name, networks, externalNetwork }: ObservedEnsemble,
  { settings }: EnsembleRecord,
  network: string,
): void {
  const isExternal = settings.network !== null;
  const exists = isExternal ? externalNetwork !== undefined : networks.length > 0;
  if (exists) return;
  throw new ZkdError('not-found', `Network "${network}" of ensemble "${name}" no longer exists`, {
    suggestions: [isExternal ? cmd`docker network create ${network}` : cmd`zkd cluster up ${name}`],
    details: { cluster: name, network },
  });
}
