/**
 * The leader lease decides which of several zkd processes does work that only one may do. The first process gets the
 * lease. The others wait for it, or report which process holds it.
 */
import { hostname } from 'node:os';
import { hasReason, ZkdError } from '../../../errors.js';
import { waitAtMost } from '../../../runtime/async/wait-at-most.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { parseStoredObject } from '../../../runtime/stored-format.js';
import { createNode } from '../../../znodes/index.js';
import {
  compareSequence,
  isExhaustedSequence,
  joinPath,
  listChildNames,
  nodeName,
  parentPath,
  sequenceExhaustedError,
  unlessMissing,
  type WatchSignal,
  type ZooKeeperSession,
} from '../../../zookeeper/index.js';
import { encodeName } from '../records/registry-paths.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

const PREFIX = 'turn-';
export const AGENTS_PATH = '/zkd/agents';

/** Returns the path below which the agents of an engine queue for the lease. */
export const agentLeasePath = (engineId: string, root: string): string =>
  joinPath(joinPath(AGENTS_PATH, encodeName(engineId)), encodeName(root));

/**
 * Describes this process, for the messages of processes that wait for it. This data does not affect the queue's order.
 */
const describeSelf = (details: object): Buffer =>
  Buffer.from(JSON.stringify({ host: hostname(), pid: process.pid, ...details }));

export interface LeaderLease {
  /** The node that represents the lease. */
  readonly path: string;
}

/** The data of a node in the queue. */
export type LeaseDetails = Readonly<Record<string, unknown>>;

export interface LeaseOptions {
  /** How long ZooKeeper may be unavailable during the wait. By default, there is no limit. */
  readonly outageTimeoutMs?: number;
  /** What to add to the data of the node. */
  readonly details?: object;
  /** Returns whether this process may work at the same time as the one whose node has this data. */
  readonly sharesWith?: (details: LeaseDetails) => boolean;
  /** Returns whether the process whose node has this data leaves for a successor, so that the wait is not reported. */
  readonly isLeaving?: (details: LeaseDetails) => boolean;
}

/**
 * Resolves when this session holds the lease below `base`. Each session creates an ephemeral sequential node there. The
 * lowest number holds the lease, and deleting the node releases it. If the session has to wait, `onWait` is called once
 * with a description of the process ahead of it. Rejects when the signal aborts or the session ends, and with
 * `conflict` if `base` has no sequence numbers left.
 */
export async function acquireLease(
  session: ZooKeeperSession,
  base: string,
  signal: AbortSignal,
  onWait: (leader: string) => void | Promise<void>,
  { details = {}, sharesWith, isLeaving, outageTimeoutMs }: LeaseOptions = {},
): Promise<LeaderLease> {
  const path = await enqueue(session, base, details);
  let isReported = false;
  for (;;) {
    const predecessor = await findPredecessor(session, path, sharesWith);
    if (predecessor === undefined) return { path };
    const holder: LeaseHolder | undefined = isReported ? undefined : await findHolder(session, predecessor);
    if (holder && !isLeaving?.(holder.details)) {
      isReported = true;
      await onWait(holder.description);
    }
    await unlessAborted(waitForDeletion(session, predecessor, outageTimeoutMs), signal);
  }
}

/** Resolves once another process has queued behind this lease. */
export async function waitForSuccessor(session: ZooKeeperSession, { path }: LeaderLease): Promise<void> {
  for (;;) {
    const { children, watch } = await session.watchChildren(parentPath(path) ?? '/');
    if (children.some((name) => compareNodes(name, nodeName(path)) > 0)) return;
    let signal = await watch.next();
    while (signal !== 'fired') signal = await watch.next();
  }
}

const sequenceOf = ({ path }: LeaderLease): number => Number(nodeName(path).slice(PREFIX.length));

/** Whether no other process has joined the queue between these two leases. */
export const isNextLease = (earlier: LeaderLease, later: LeaderLease): boolean =>
  sequenceOf(later) === sequenceOf(earlier) + 1;

/** Removes this session from the queue below `base`, whether it holds the lease or waits for it. */
export async function releaseLease(session: ZooKeeperSession, base: string): Promise<void> {
  const removeIfOwn = async (path: string): Promise<void> => {
    if ((await session.get(path)).stat.ephemeralOwner === session.id) await session.delete(path);
  };
  const children = await listChildNames(session, base);
  await Promise.all(children.map((name) => unlessMissing(removeIfOwn(joinPath(base, name)))));
}

/** Returns a description of the process that has the lease, or undefined if it is free. Changes nothing. */
export async function findLeaseHolder(session: ZooKeeperSession, base: string): Promise<string | undefined> {
  return (await readLeaseHolder(session, base))?.description;
}

interface LeaseHolder {
  readonly description: string;
  readonly details: LeaseDetails;
}

/** Returns the process that has the lease with the data of its node, or undefined if the lease is free. */
export async function readLeaseHolder(session: ZooKeeperSession, base: string): Promise<LeaseHolder | undefined> {
  const children = await listChildNames(session, base);
  const [first] = children.toSorted(compareNodes);
  return first === undefined ? undefined : readHolder(session, joinPath(base, first));
}

/**
 * Creates this session's node in the queue. Rejects with `conflict` if the sequence numbers are exhausted, because they
 * no longer show who came first.
 */
async function enqueue(session: ZooKeeperSession, base: string, details: object): Promise<string> {
  const request = {
    path: joinPath(base, PREFIX),
    data: describeSelf(details),
    parents: true,
    mode: 'ephemeral-sequential',
  } as const;
  const path = await createNode(session, request).catch((error: unknown) => {
    // All nodes have the same prefix, so a sequence number that is assigned twice results in a name that already
    // exists.
    throw hasReason(error, 'node-exists') ? sequenceExhaustedError(base, [base]) : error;
  });
  if (!isExhaustedSequence(nodeName(path).slice(PREFIX.length))) return path;
  await session.delete(path).catch(ignoreError('The node disappears with the session'));
  throw sequenceExhaustedError(base, [base]);
}

const compareNodes = (a: string, b: string): number => compareSequence(a.slice(PREFIX.length), b.slice(PREFIX.length));

/** Returns the nearest node ahead of this one that it has to wait for, or undefined if there is none. */
async function findPredecessor(
  session: ZooKeeperSession,
  path: string,
  sharesWith?: LeaseOptions['sharesWith'],
): Promise<string | undefined> {
  const base = parentPath(path) ?? '/';
  const { children } = await session.children(base);
  const nodesAhead = children.filter((name) => compareNodes(name, nodeName(path)) < 0);
  for (const name of nodesAhead.sort((a, b) => compareNodes(b, a))) {
    const ahead = joinPath(base, name);
    if (!sharesWith?.((await readHolder(session, ahead)).details)) return ahead;
  }
  return undefined;
}

async function waitForDeletion(session: ZooKeeperSession, path: string, outageTimeoutMs?: number): Promise<void> {
  const { node, watch } = await session.watchNode(path);
  if (!node) return;
  const awaitReconnect = async (timeoutMs: number): Promise<WatchSignal> => {
    const signal = await waitAtMost(timeoutMs, watch.next());
    if (signal) return signal;
    const message = `ZooKeeper has been unavailable for ${formatDurationMs(timeoutMs)}, so zkd has stopped waiting for the other command`;
    throw new ZkdError('zookeeper-unavailable', message, { details: { reason: 'connection-lost' } });
  };
  let signal = await watch.next();
  while (signal !== 'fired')
    signal = await (signal === 'disconnected' && outageTimeoutMs !== undefined
      ? awaitReconnect(outageTimeoutMs)
      : watch.next());
}

const UNKNOWN_HOLDER: LeaseHolder = { description: 'an unknown process', details: {} };

/** Reads a node of the queue. If the process has just left, nothing is known about it. */
export async function readHolder(session: ZooKeeperSession, path: string): Promise<LeaseHolder> {
  return (await findHolder(session, path)) ?? UNKNOWN_HOLDER;
}

async function findHolder(session: ZooKeeperSession, path: string): Promise<LeaseHolder | undefined> {
  const node = await unlessMissing(session.get(path));
  if (!node) return undefined;
  const details = parseStoredObject(node.data) ?? {};
  const { host, pid } = details;
  const isKnown = typeof host === 'string' && typeof pid === 'number';
  return { description: isKnown ? `process ${pid} on ${host}` : UNKNOWN_HOLDER.description, details };
}
