/** Changes the server list that all members share, when a member gets a new port, joins or leaves. */
import type { Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { DisposableAbortController } from '../../runtime/async/disposable-abort-controller.js';
import { zkCliArguments } from '../member/client-settings.js';
import type { Secrets } from '../member/secrets.js';
import { omitsClientParts } from '../model/alias.js';
import { internalPortOf, serverName, type DesiredMember } from '../model/members.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import { LOGIN_SETTINGS } from '../model/server-settings.js';
import { findLeader } from '../../servers/health/index.js';
import type { ObservedMember } from '../observe/observe.js';
import { hasNoClientPort } from '../health/liveness.js';
import type { MemberView } from '../health/member-view.js';
import type { Placement } from '../placement/placement.js';
import { refuseClosedPorts } from '../plan/client-address-guard.js';
import type { RollingSteps } from './roll.js';
import { reconfigure, type ReconfigFailure, type ServerChange } from './reconfigure.js';
import { compare } from '../../runtime/compare.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { waitUntil } from '../../runtime/async/retry-until.js';

export interface ServerListContext {
  readonly engine: Engine;
  readonly placement: Placement;
  readonly record: EnsembleRecord;
  /** The members that are in the list and stay there. Changes are sent through one of them. */
  readonly members: readonly DesiredMember[];
  /** Container ids by member id. */
  readonly containers: ReadonlyMap<number, string>;
  readonly secrets: Secrets;
  readonly rollingSteps: RollingSteps;
  /** Writes a member's configuration again. */
  readonly configure: (containerId: string, member: DesiredMember) => Promise<void>;
}

/** Waits for the response to `reconfig`, or stops waiting early if the result is known by other means. */
type ResponseWait = (response: Promise<ReconfigFailure | undefined>) => Promise<ReconfigFailure | undefined>;

/**
 * Sends a change through a member that is in the list. Returns the failure if the change was not committed.
 * `awaitResponse` can end the wait for the response early.
 */
async function reconfigureThrough(
  target: DesiredMember,
  change: ServerChange,
  { engine, placement, record, containers, secrets, rollingSteps, configure }: ServerListContext,
  awaitResponse: ResponseWait = (response) => response,
): Promise<ReconfigFailure | undefined> {
  const container = containers.get(target.id) ?? target.container;
  const ownRecord = readRecord((await engine.findContainer(container))?.labels ?? {});
  const port = ownRecord ? internalPortOf(ownRecord, target.id) : target.internalPort;
  const args = zkCliArguments(`${serverName(target)}:${port}`, record);
  const send = async (): Promise<ReconfigFailure | undefined> => {
    const credential = await secrets.credential();
    return awaitResponse(reconfigure(placement, { container, args, credential, change }));
  };
  const failure = await send();
  if (!failure?.isCredentialRejected) return failure;
  // Older versions of zkd wrote a digest that does not match the setting DigestAuthenticationProvider.digestAlg. Only
  // the target checks the credential, so only the target has to be restarted with the right digest.
  await configure(container, target);
  await engine.restartContainer(container, { timeoutMs: 10_000 });
  const result = await rollingSteps.awaitAll();
  if (result.outcome !== 'ready')
    throw rollingSteps.notReadyError('before', change.members[0]?.id ?? target.id, result);
  return send();
}

/** Repeats a failed attempt once, because the response to a committed change can get lost. */
async function tryTwice(attempt: () => Promise<ReconfigFailure | undefined>): Promise<ReconfigFailure | undefined> {
  const failure = await attempt();
  if (!failure || failure.isLoginRequired || failure.isCredentialRejected) return failure;
  return attempt();
}

/**
 * If a member's port changes, announces the new port to all members. The member keeps using its old port until it is
 * replaced.
 */
export async function announcePort(
  member: DesiredMember,
  old: ObservedMember,
  context: ServerListContext,
): Promise<void> {
  const peer = context.members.find(({ id }) => id !== member.id && context.containers.has(id));
  if (!peer || readRecord(old.container.labels)?.ports[member.id] === member.port) return;
  const failure = await tryTwice(() => reconfigureThrough(peer, { action: 'add', members: [member] }, context));
  if (failure)
    throw new ZkdError('failure', `Cannot change the address of member ${member.id}: ${failure.reason}`, {
      suggestions: suggestOptionalLogin(failure, context.record),
      details: { member: member.id },
    });
}

/**
 * Removes the client addresses from the server list, before the first member restarts with TLS only or with an alias.
 * Running servers before 3.10 keep their ports. From then on, a member's client port is stored only in that member's
 * configuration.
 */
export async function dropClientParts(
  member: DesiredMember,
  old: ObservedMember,
  context: ServerListContext,
): Promise<void> {
  if (hasOwnClientPort(old)) return;
  let { members } = (await context.rollingSteps.awaitAll()).ensemble;
  let lastFailure: ReconfigFailure | undefined;
  const failure = await tryTwice(async () => {
    const { servers: listed, serversVersion: version = null } = findLeader(members)?.health ?? {};
    // Without a list, nothing shows that an earlier attempt was committed.
    if (!listed) return lastFailure;
    if ([...listed.values()].every(({ clientPort }) => clientPort === undefined)) return undefined;
    const affected = members.filter(({ observed }) => !observed || !hasOwnClientPort(observed));
    const releases = affected.map(({ health }) => health.status?.version);
    refuseClosedPorts(context.record, releases);
    const existing = members.flatMap(({ observed }) => observed ?? []);
    await Promise.all(existing.map((observed) => pinPort(observed, context.placement)));
    lastFailure = await reconfigureThrough(member, { action: 'add', members: [], listed, version }, context);
    members = await requireOpenPorts(context);
    return lastFailure;
  });
  if (failure)
    throw new ZkdError('failure', `Cannot remove the client addresses from the server list: ${failure.reason}`, {
      suggestions: [...suggestOptionalLogin(failure, context.record), 'Run the same command again'],
      details: { member: member.id },
    });
}

/** Returns whether a member was created for a list without client addresses, and so does not depend on them. */
function hasOwnClientPort({ container }: ObservedMember): boolean {
  const ownRecord = readRecord(container.labels);
  return ownRecord !== undefined && omitsClientParts(ownRecord);
}

/** Waits for the members after a change of the list, and returns them. Rejects if it has closed their client ports. */
async function requireOpenPorts({ record, rollingSteps }: ServerListContext): Promise<readonly MemberView[]> {
  const { members } = (await rollingSteps.awaitAll()).ensemble;
  const closed = members.filter(hasNoClientPort).map(({ id }) => id);
  if (closed.length === 0) return members;
  throw new ZkdError(
    'failure',
    `After zkd removed the client addresses from the server list, ${formatMemberIds(closed)} stopped serving clients`,
    {
      suggestions: [advice`To repair the ensemble and finish the change: ${cmd`zkd cluster up ${record.cluster}`}`],
      details: { members: closed },
    },
  );
}

async function pinPort({ id, container }: ObservedMember, { pinClientPort }: Placement): Promise<void> {
  const ownRecord = readRecord(container.labels);
  if (ownRecord && !omitsClientParts(ownRecord)) await pinClientPort?.(container.id, internalPortOf(ownRecord, id));
}

export interface ServerListWaits {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Rejects if another zkd process has planned a different change in the meantime. */
  refuseOutdated(): Promise<void>;
  /** Probes the additional members and the members that stay. */
  view(additional: readonly DesiredMember[]): Promise<readonly MemberView[]>;
}

/**
 * How long to wait for the servers to use a change before it is sent again. The wait is needed when the leader is
 * removed: it first hands over to another member, and its response is lost although the change is committed.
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
  if (last.length === 0) return;
  const handover = { action, members: last, isOverriding: isOverriding && others.length === 0, isHandover: true };
  await commitChange(handover, context, waits);
}

interface PendingChange extends ServerChange {
  /** Whether the change is sent even if the list already matches it. */
  readonly isOverriding: boolean;
  /** Whether the change removes the leader. */
  readonly isHandover?: boolean;
}

/** Sends the change until the servers use it. Rejects with `timeout` if they do not use it in time. */
async function commitChange(change: PendingChange, context: ServerListContext, waits: ServerListWaits): Promise<void> {
  const { signal, timeoutMs } = waits;
  const deadline = performance.now() + timeoutMs;
  const isActive = async (): Promise<boolean> => isChangeActive(change, await viewServingMembers(context, waits));
  const awaitEither: ResponseWait = (response) => awaitResponseOrActivation(response, isActive, signal);
  let isConfirmed = !change.isOverriding;
  for (let attempt = 0; !isConfirmed || !(await isActive()); attempt += 1) {
    const failure = await sendChange(change, attempt, context, waits, isConfirmed ? awaitEither : undefined);
    if (failure?.isLoginRequired) throw changeFailedError(change, failure, context.record);
    isConfirmed ||= failure === undefined;
    // The servers reject a change while another one is in flight, or while too few of the new members are in sync.
    const isDone = async (): Promise<boolean> => isConfirmed && isActive();
    if (await waitUntil(isDone, { timeoutMs: ACTIVATION_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS, signal })) return;
    if (performance.now() > deadline) throw changeFailedError(change, failure, context.record);
  }
}

/** Returns the views of the members that stay in the list and serve clients. */
async function viewServingMembers({ members }: ServerListContext, waits: ServerListWaits): Promise<MemberView[]> {
  const staying = new Set(members.map(({ id }) => id));
  const views = await waits.view([]);
  return views.filter(({ id, health }) => staying.has(id) && health.status?.mode);
}

/**
 * Returns whether all members in `serving` use the changed list. If the leader was removed, they must also have a new
 * one.
 */
function isChangeActive({ action, members, isHandover }: PendingChange, serving: readonly MemberView[]): boolean {
  const usesChange = ({ health }: MemberView): boolean =>
    members.every(({ id }) => (health.servers?.has(id) ?? false) === (action === 'add'));
  if (isHandover && findLeader(serving) === undefined) return false;
  return serving.length > 0 && serving.every(usesChange);
}

/**
 * Waits for the response, or until the servers use the change, whichever comes first. A removed leader keeps its
 * clients for up to a second but cannot process their writes, and zkCli.sh takes just as long to exit. Returning early
 * lets the caller stop that leader sooner.
 */
async function awaitResponseOrActivation(
  response: Promise<ReconfigFailure | undefined>,
  isActive: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<ReconfigFailure | undefined> {
  using polling = new DisposableAbortController();
  const pollSignal = AbortSignal.any([signal, polling.signal]);
  const activation = waitUntil(isActive, { timeoutMs: Infinity, intervalMs: POLL_INTERVAL_MS, signal: pollSignal });
  return await Promise.race([response, activation.then(() => undefined)]);
}

/**
 * Sends the change once. Each attempt goes through the next member that is serving clients. Returns the failure if
 * there is one.
 */
async function sendChange(
  change: ServerChange,
  attempt: number,
  context: ServerListContext,
  waits: ServerListWaits,
  awaitResponse: ResponseWait | undefined,
): Promise<ReconfigFailure | undefined> {
  const serving = await viewServingMembers(context, waits);
  const version = latestVersion(serving);
  // This check must come after the version is read. If another process changes the list after the check, the version is
  // out of date, and the servers reject this request.
  await waits.refuseOutdated();
  const targetId = serving[attempt % serving.length]?.id;
  const target = context.members.find(({ id }) => id === targetId);
  const listed = serving.find(({ health }) => health.serversVersion === version)?.health.servers ?? undefined;
  const needsFullList = omitsClientParts(context.record);
  if (!target || (needsFullList && !listed)) return NO_SERVING_MEMBER;
  const request = { ...change, version, ...(needsFullList && { listed }) };
  return reconfigureThrough(target, request, context, awaitResponse).catch(
    ignoreError('The member has stopped, so the next attempt uses another one', {
      only: (error) => hasReason(error, 'not-running'),
      fallback: NO_SERVING_MEMBER,
    }),
  );
}

/** Returns the highest version of the list that any server uses, in hex. */
function latestVersion(members: readonly MemberView[]): string | null {
  const versions = members.flatMap(({ health }) => health.serversVersion ?? []).map((hex) => BigInt(`0x${hex}`));
  const [first = null] = versions.sort((a, b) => compare(b, a));
  return first?.toString(16) ?? null;
}

const NO_SERVING_MEMBER: ReconfigFailure = { reason: 'no member is serving clients', isCredentialRejected: false };

function changeFailedError(
  { action, members }: ServerChange,
  failure: ReconfigFailure | undefined,
  record: EnsembleRecord,
): ZkdError {
  const ids = members.map(({ id }) => id);
  const reason = failure?.reason ?? 'they have not applied the change';
  return new ZkdError('timeout', `The servers did not ${action} ${formatMemberIds(ids)}: ${reason}`, {
    suggestions: suggestOptionalLogin(failure, record),
    details: { members: ids },
  });
}

/** Suggests how to finish a change that has failed because the servers require a login. */
function suggestOptionalLogin(
  failure: ReconfigFailure | undefined,
  { cluster, settings }: EnsembleRecord,
): Suggestion[] {
  if (!failure?.isLoginRequired) return [];
  const keys = LOGIN_SETTINGS.filter((key) => key in settings.set);
  if (keys.length === 0) return ['Make the login optional in --java-options or the image until the change is finished'];
  const removal = keys.flatMap((key) => ['--set', `${key}=`]);
  const restoration = keys.flatMap((key) => ['--set', `${key}=${settings.set[key]}`]);
  return [
    advice`To finish the change, accept clients without a login for now: ${cmd`zkd cluster up ${cluster} ${removal}`}`,
    advice`Then require the login again: ${cmd`zkd cluster up ${cluster} ${restoration}`}`,
  ];
}
