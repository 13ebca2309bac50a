/** Implements `fault kill`, `pause` and `isolate`. Each resolves as soon as the fault is in effect. */
import { isUp } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { FaultTarget, MemberFault } from '../model/fault.js';
import { activePartition, observeForFault, type LocalEnsemble } from '../observe/faults.js';
import { requireRunningMember } from '../observe/find-member.js';
import {
  addressesOf,
  activeFaultError,
  partitionMembers,
  requirePerl,
  activeMembers,
  timestampAfter,
} from './partition.js';
import { chooseTargets, type FaultContext } from './targets.js';

interface FaultRequest {
  readonly name: string;
  readonly kind: MemberFault;
  readonly target: FaultTarget;
  /** The time after which an isolation ends by itself. */
  readonly forMs: number;
}

export interface FaultResult {
  readonly cluster: string;
  readonly fault: MemberFault | 'expire';
  readonly members: readonly number[];
  /** The sessions that have expired. */
  readonly sessions: readonly string[];
  /** The time at which an isolation ends by itself, in ISO 8601. */
  readonly until: string | null;
}

export async function injectFault(request: FaultRequest, context: FaultContext): Promise<FaultResult> {
  const { name, kind, target } = request;
  const { engine, signal } = context;
  const observed = await observeForFault(engine, name);
  const base = { cluster: name, fault: kind, sessions: [] };
  if (kind === 'isolate') return { ...base, ...(await isolate(observed, request, context)) };
  const partition = activePartition(observed);
  // A member that restarts loses the routes of the partition, and may get the address of another member.
  if (partition && kind === 'kill') throw activeFaultError(observed, partition);
  const members = await chooseTargets(observed, target, context);
  await context.beforeFault?.();
  signal.throwIfAborted();
  const chosen = members.flatMap((id) => observed.members.get(id) ?? []).filter(({ container }) => isUp(container));
  if (kind === 'pause' && typeof target === 'number' && chosen.length === 0) requireRunningMember(observed, target);
  await Promise.all(
    chosen.map(async ({ container: { id, state } }) => {
      if (kind === 'pause') return engine.pauseContainer(id);
      if (state === 'paused') await engine.unpauseContainer(id);
      return engine.killContainer(id, 'SIGKILL');
    }),
  );
  return { ...base, members, until: null };
}

async function isolate(
  observed: LocalEnsemble,
  { name, target, forMs }: FaultRequest,
  context: FaultContext,
): Promise<Pick<FaultResult, 'members' | 'until'>> {
  const { engine, signal } = context;
  const existing = activePartition(observed);
  const active = activeMembers(observed);
  if (existing && (existing.kind !== 'isolate' || existing.target !== String(target)))
    throw activeFaultError(observed, existing);
  if (typeof target === 'number' && active.every(({ id }) => id !== target)) requireRunningMember(observed, target);
  if (active.length < 2)
    throw new ZkdError('refused', `Ensemble "${name}" has fewer than two running members, so none can be isolated`, {
      details: { cluster: name, reason: 'unsupported' },
    });
  const [members] = await Promise.all([
    existing?.members ?? chooseTargets(observed, target, context),
    requirePerl(engine, observed),
  ]);
  await context.beforeFault?.();
  signal.throwIfAborted();
  const partition = existing ?? { kind: 'isolate', target: String(target), members, until: timestampAfter(forMs) };
  // Both sides of the partition get blocking routes. With routes on only one side, the packets of the other side would
  // still arrive.
  await partitionMembers(engine, observed, partition, ({ id }) =>
    active
      .filter((other) => other.id !== id && (members.includes(id) || members.includes(other.id)))
      .flatMap(addressesOf),
  );
  return { members, until: partition.until };
}
