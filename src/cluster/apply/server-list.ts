/** Changes the list of servers that all members share: a member's new port, members that join or leave. */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import { zkCliArguments } from '../member/client-settings.js';
import type { Secrets } from '../member/secrets.js';
import { omitsClientParts } from '../model/alias.js';
import { internalPortOf, formatMemberIds, serverName, type DesiredMember } from '../model/members.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import { findLeader } from '../health/leader.js';
import type { ObservedMember } from '../observe/observe.js';
import type { MemberView } from '../health/member-view.js';
import type { Placement } from '../placement/placement.js';
import type { RollingSteps } from './roll.js';
import { reconfigure, type ReconfigFailure, type ServerChange } from './reconfigure.js';
import { compare } from '../../runtime/compare.js';

export interface ServerListContext {
  readonly engine: Engine;
  readonly placement: Placement;
  readonly record: EnsembleRecord;
  /** Members that are in the list and stay there; one of them is asked. */
  readonly members: readonly DesiredMember[];
  /** Container ids by member id. */
  readonly containers: ReadonlyMap<number, string>;
  readonly secrets: Secrets;
  readonly rollingSteps: RollingSteps;
  /** Writes a member's configuration again. */
  readonly configure: (containerId: string, member: DesiredMember) => Promise<void>;
}

/**
 * Asks a member that is in the list to change it. Returns why the change was not committed. `settle` can end the wait
 * for the answer early.
 */
async function reconfigureThrough(
  other: DesiredMember,
  change: ServerChange,
  { engine, placement, record, containers, secrets, rollingSteps, configure }: ServerListContext,
  settle = (response: Promise<ReconfigFailure | undefined>): Promise<ReconfigFailure | undefined> => response,
): Promise<ReconfigFailure | undefined> {
  const container = containers.get(other.id) ?? other.container;
  const own = readRecord((await engine.findContainer(container))?.labels ?? {});
  const port = own ? internalPortOf(own, other.id) : other.internalPort;
  const args = zkCliArguments(`${serverName(other)}:${port}`, record);
  const ask = async (): Promise<ReconfigFailure | undefined> =>
    settle(reconfigure(placement, { container, args, credential: await secrets.credential(), change }));
  const failure = await ask();
  if (!failure?.isCredentialRejected) return failure;
  // Older versions of zkd wrote a digest that does not match the setting DigestAuthenticationProvider.digestAlg. Only
  // the server that is asked checks the credential, so only this one has to be restarted with the right digest.
  await configure(container, other);
  await engine.restartContainer(container, { timeoutMs: 10_000 });
  const result = await rollingSteps.awaitAll();
  if (result.outcome !== 'ready') throw rollingSteps.notReadyError('before', change.members[0]?.id ?? other.id, result);
  return ask();
}

/** Tells all members a member's new port, if it changes. The member itself still runs at its old one. */
export async function announcePort(
  member: DesiredMember,
  old: ObservedMember,
  context: ServerListContext,
): Promise<void> {
  const other = context.members.find(({ id }) => id !== member.id && context.containers.has(id));
  if (!other || readRecord(old.container.labels)?.ports[member.id] === member.port) return;
  const failure = await reconfigureThrough(other, { action: 'add', members: [member] }, context);
  if (failure)
    throw new ZkdError('failure', `Member ${member.id} cannot be given its new address: ${failure.reason}`, {
      details: { member: member.id },
    });
}

/**
 * Removes the client addresses from the list, before the first member restarts with TLS only or with an alias. Running
 * servers keep their ports. After that a member's port is in its own configuration alone.
 */
export async function dropClientParts(
  member: DesiredMember,
  old: ObservedMember,
  context: ServerListContext,
): Promise<void> {
  const own = readRecord(old.container.labels);
  if (own && omitsClientParts(own)) return;
  const { members } = (await context.rollingSteps.awaitAll()).ensemble;
  const { servers: listed, serversVersion: version = null } = findLeader(members)?.health ?? {};
  if (!listed || ![...listed.values()].some((line) => line.includes(';'))) return;
  const present = members.flatMap(({ observed }) => observed ?? []);
  await Promise.all(present.map((one) => pinPort(one, context.placement)));
  const failure = await reconfigureThrough(member, { action: 'add', members: [], listed, version }, context);
  if (failure)
    throw new ZkdError('failure', `The client addresses cannot be removed from the server list: ${failure.reason}`, {
      suggestions: ['The same command again'],
      details: { member: member.id },
    });
}

async function pinPort({ id, container }: ObservedMember, { pinClientPort }: Placement): Promise<void> {
  const own = readRecord(container.labels);
  if (own && !omitsClientParts(own)) await pinClientPort?.(container.id, internalPortOf(own, id));
}

export interface ServerListWaits {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Refuses if another zkd has planned another change meanwhile. */
  refuseOutdated(): Promise<void>;
  /** Asks these members, and those that stay, for their state. */
  view(additional: readonly DesiredMember[]): Promise<readonly MemberView[]>;
}

/**
 * How long to wait for the servers to use a change before it is asked for again. A removed leader hands over to another
 * one first, and the answer is lost although the change is committed.
 */
const ACTIVATION_TIMEOUT_MS = 2000;
const POLL_INTERVAL_MS = 100;

/** Adds members to the list or removes them, the leader last. Safe to repeat. */
export async function changeServers(
  change: ServerChange & { readonly isOverriding: boolean },
  context: ServerListContext,
  waits: ServerListWaits,
): Promise<void> {
  const views = await waits.view(change.members);
  const leader = findLeader(views)?.id;
  const isLast = ({ id }: DesiredMember): boolean => change.action === 'remove' && id === leader;
  const others = change.members.filter((member) => !isLast(member));
  const last = change.members.filter(isLast);
  const { action, isOverriding } = change;
  if (others.length > 0) await commitChange({ action, members: others, isOverriding }, context, waits);
  if (last.length > 0)
    await commitChange(
      { action, members: last, isOverriding: isOverriding && others.length === 0, isHandover: true },
      context,
      waits,
    );
}

async function commitChange(
  {
    isOverriding,
    isHandover = false,
    ...change
  }: ServerChange & { readonly isOverriding: boolean; readonly isHandover?: boolean },
  context: ServerListContext,
  waits: ServerListWaits,
): Promise<void> {
  const { signal, timeoutMs } = waits;
  const endsAt = performance.now() + timeoutMs;
  const hasChange = ({ health }: MemberView): boolean =>
    change.members.every(({ id }) => (health.servers?.has(id) ?? false) === (change.action === 'add'));
  const staying = new Set(context.members.map(({ id }) => id));
  const readServing = async (): Promise<readonly MemberView[]> =>
    (await waits.view([])).filter(({ id, health }) => staying.has(id) && health.status?.mode);
  const isDone = async (): Promise<true | undefined> => {
    const serving = await readServing();
    const isLed = !isHandover || findLeader(serving) !== undefined;
    return serving.length > 0 && serving.every(hasChange) && isLed ? true : undefined;
  };
  // A removed leader keeps its clients for up to a second, and cannot write for them. zkCli.sh takes as long to end. So
  // the change is done as soon as the servers use it, and the leader is stopped.
  const settle = async (response: Promise<ReconfigFailure | undefined>): Promise<ReconfigFailure | undefined> => {
    const responded = new AbortController();
    const ends = AbortSignal.any([signal, responded.signal]);
    const used = retryUntil(isDone, { timeoutMs: Infinity, intervalMs: POLL_INTERVAL_MS, signal: ends });
    try {
      return await Promise.race([response, used.then(() => undefined)]);
    } finally {
      responded.abort();
    }
  };
  let isConfirmed = !isOverriding;
  for (let attempt = 0; !isConfirmed || !(await isDone()); attempt += 1) {
    const serving = await readServing();
    const version = latestVersion(serving);
    // Check after the version was read. If another change is planned later, the servers refuse this version.
    await waits.refuseOutdated();
    const asked = serving[attempt % serving.length]?.id;
    const other = context.members.find(({ id }) => id === asked);
    const listed = serving.find(({ health }) => health.serversVersion === version)?.health.servers ?? undefined;
    const needsFullList = omitsClientParts(context.record);
    const failure =
      other && (listed || !needsFullList)
        ? await reconfigureThrough(
            other,
            { ...change, version, ...(needsFullList && { listed }) },
            context,
            isConfirmed ? settle : undefined,
          ).catch(ignoreStoppedMember)
        : NO_SERVING_MEMBER;
    isConfirmed ||= failure === undefined;
    // The servers refuse while another change is under way, or while too few of the new members are in sync.
    const isOver = async (): Promise<true | undefined> => (isConfirmed ? isDone() : undefined);
    if (await retryUntil(isOver, { timeoutMs: ACTIVATION_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS, signal })) return;
    if (performance.now() > endsAt) throw changeTimeoutError(change, failure);
  }
}

/** The version of the list that the servers use, in hex. */
function latestVersion(members: readonly MemberView[]): string | null {
  const versions = members.flatMap(({ health }) => health.serversVersion ?? []).map((hex) => BigInt(`0x${hex}`));
  const [first = null] = versions.sort((a, b) => compare(b, a));
  return first?.toString(16) ?? null;
}

const NO_SERVING_MEMBER: ReconfigFailure = { reason: 'no member serves', isCredentialRejected: false };

/** A member that has stopped meanwhile cannot be asked. Another one is asked next. */
function ignoreStoppedMember(error: unknown): ReconfigFailure {
  if (hasReason(error, 'not-running')) return NO_SERVING_MEMBER;
  throw error;
}

function changeTimeoutError({ action, members }: ServerChange, failure: ReconfigFailure | undefined): ZkdError {
  const ids = members.map(({ id }) => id);
  const what = formatMemberIds(ids);
  const why = failure?.reason ?? 'they do not use the change';
  return new ZkdError(
    'timeout',
    action === 'add' ? `The servers do not add ${what}: ${why}` : `The servers do not remove ${what}: ${why}`,
    { details: { members: ids } },
  );
}
