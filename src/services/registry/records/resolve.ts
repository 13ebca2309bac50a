/** Chooses an instance of a service. For round-robin, independent processes share a counter in ZooKeeper. */
import { createHash } from 'node:crypto';
import { hasReason, ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { createNode } from '../../../znodes/index.js';
import { joinPath, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { describeTags } from './filter-instances.js';
import type { Registration } from './join-containers.js';
import { encodeName, servicePath } from './registry-paths.js';
import { hasAddress, type AddressedRegistration } from './workers.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export const STRATEGIES = ['round-robin', 'random', 'hash'] as const;
export type Strategy = (typeof STRATEGIES)[number];

export interface Choice {
  readonly strategy: Strategy;
  /** The key for `hash`. The same key selects the same instance for as long as that instance exists. */
  readonly key?: string;
  /** The tags by which the instances were selected. Each set of tags has its own round-robin. */
  readonly tags?: readonly string[];
}

/** Returns the usable instances that have an address, in their original order. */
export function selectUsable(registrations: readonly Registration[]): AddressedRegistration[] {
  return registrations.filter(hasAddress).filter(({ usable }) => usable);
}

/** What a service may have besides the registrations that are counted. */
interface Omissions {
  readonly hasDenied?: boolean;
  readonly hasUdp?: boolean;
}

/** Returns the error for a service with fewer than `minCount` usable instances, or undefined if it has enough. */
export function findShortage(
  service: string,
  registrations: readonly Registration[],
  minCount: number,
  tags: readonly string[],
  { hasDenied = false, hasUdp = false }: Omissions = {},
): ZkdError | undefined {
  const usableCount = registrations.filter(({ usable }) => usable).length;
  const registered = registrations.length;
  if (usableCount >= minCount) return undefined;
  const amount = usableCount === 0 ? 'no usable instance' : `${usableCount} of ${minCount} usable instances`;
  const knownCause =
    registered === 0 && tags.length > 0 ? 'no such instance is registered' : explainShortage(registered, usableCount);
  const cause = hasDenied ? 'there is no permission to read some of its records' : knownCause;
  const udpNote = hasUdp ? '. Its UDP ports count only with --tag udp' : '';
  return new ZkdError('not-found', `Service "${service}" has ${amount}${describeTags(tags)}: ${cause}${udpNote}`, {
    details: { service, registered },
    suggestions: [cmd`zkd containers ls`],
  });
}

function explainShortage(registered: number, usableCount: number): string {
  if (registered === 0) return 'none is registered';
  if (usableCount === 0) return `none of the registered instances (${registered}) is healthy and in service`;
  if (usableCount === registered) return 'no others are registered';
  return `the other registered instances (${registered - usableCount}) are not healthy or not in service`;
}

/**
 * Chooses a usable instance by weight. An instance with twice the weight is chosen twice as often, or gets twice as
 * many keys with `hash`. Rejects with `not-found` if there is no usable instance.
 */
export async function chooseInstance(
  service: string,
  registrations: readonly Registration[],
  { strategy, key, tags = [] }: Choice,
  {
    session,
    root,
    random = Math.random,
  }: { readonly session: ZooKeeperSession; readonly root: string; readonly random?: () => number },
): Promise<AddressedRegistration> {
  const shortage = findShortage(service, registrations, 1, tags);
  if (shortage) throw shortage;
  const usable = selectUsable(registrations);
  switch (strategy) {
    case 'random':
      return pickByShare(usable, random());
    case 'hash':
      return pickByHash(usable, key ?? '');
    case 'round-robin':
      return pickByPosition(usable, await nextPosition(session, counterPath(root, service, tags)));
  }
}

/**
 * Returns the instance at a round-robin position. Each instance has as many positions as its weight, and at least one.
 * The positions are computed instead of stored in an array, because a record may have an arbitrarily large weight.
 */
function pickByPosition(usable: readonly AddressedRegistration[], position: number): AddressedRegistration {
  const weights = usable.map(({ weight }) => Math.max(1, Math.round(weight)));
  let remaining = position % weights.reduce((sum, count) => sum + count, 0);
  const chosen = usable.find((_, index) => {
    remaining -= weights[index] ?? 0;
    return remaining < 0;
  });
  return chosen ?? (usable.at(-1) as AddressedRegistration);
}

/** Returns the instance at the fraction `share` (at least 0, below 1) of the instances' cumulative weight. */
function pickByShare(usable: readonly AddressedRegistration[], share: number): AddressedRegistration {
  let remaining = share * usable.reduce((sum, { weight }) => sum + weight, 0);
  for (const instance of usable) {
    remaining -= instance.weight;
    if (remaining < 0) return instance;
  }
  return usable.at(-1) as AddressedRegistration;
}

/**
 * Chooses by rendezvous hashing: each instance gets a score for the key, and the highest score wins. If an instance
 * disappears, only its own keys move; a new one takes keys from all others evenly. The weights are applied by
 * Schindelhauer and Schomaker's logarithmic method.
 */
function pickByHash(usable: readonly AddressedRegistration[], key: string): AddressedRegistration {
  const score = ({ id, weight }: AddressedRegistration): number => {
    const hash = createHash('sha256').update(`${id}\0${key}`).digest();
    return -weight / Math.log((hash.readUIntBE(0, 6) + 0.5) / 2 ** 48);
  };
  return usable.reduce((best, instance) => (score(instance) > score(best) ? instance : best));
}

/** Returns the znode of a round-robin counter. A shared counter would let the calls for one tag skip instances. */
function counterPath(root: string, service: string, tags: readonly string[]): string {
  const parts = [servicePath(root, service), ...new Set(tags.map(encodeName).sort())];
  return joinPath('/zkd/round-robin', encodeName(parts.join('/')));
}

/**
 * Returns the next value of a counter. The counter is the version of a node that each call writes, so that
 * one request both increments and reads it.
 */
async function nextPosition(session: ZooKeeperSession, path: string): Promise<number> {
  const emptyData = Buffer.alloc(0);
  const increment = async (): Promise<number> => {
    const { version } = await session.set(path, emptyData);
    // The version is a signed 32-bit number that wraps around.
    return version >>> 0;
  };
  const count = await unlessMissing(increment());
  if (count !== undefined) return count;
  await createNode(session, { path, data: emptyData, parents: true }).catch(
    ignoreError('Another process has created the counter', { only: (error) => hasReason(error, 'node-exists') }),
  );
  return increment();
}
