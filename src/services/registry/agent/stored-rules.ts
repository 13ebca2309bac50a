/**
 * Stores the rules that survive an agent, in the znode below which the agents queue for their lease. Other commands use
 * them to tell which containers the agent skips, and an automatic agent selects the same ones. Any client may have
 * written them, so they hold no address, tag or payload, but only the names of the flags that have set one.
 */
import { hasCode, hasReason } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { createNode } from '../../../znodes/index.js';
import { unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import {
  describeFilter,
  isFilterTerm,
  isSameFilter,
  readFilter,
  type ContainerFilter,
} from '../records/container-filter.js';
import type { RegistrationRules } from '../records/desired-records.js';

/** Version 2 has added `isExplicit` and `customFlags`. */
const RULES_VERSION = 2;

/** The flags of an agent that change the content of its records. */
const RECORD_FLAGS = ['advertise', 'host-address', 'network', 'tag', 'payload'] as const;
type RecordFlag = (typeof RECORD_FLAGS)[number];

export interface StoredRules {
  /** The name of the agent's ensemble, if the agent knows it. */
  readonly cluster?: string;
  readonly filter: ContainerFilter;
  /** Undefined if the rules are of another version, or invalid. */
  readonly flags?: {
    readonly isExplicit: boolean;
    /** The flags that did not have their default value. */
    readonly customFlags: readonly RecordFlag[];
  };
}

/** Returns undefined unless an agent of the user has stored rules. An automatic agent leaves the znode empty. */
export async function readStoredRules(session: ZooKeeperSession, leasePath: string): Promise<StoredRules | undefined> {
  const only = (error: unknown): boolean => hasCode(error, 'denied');
  const node = await unlessMissing(session.get(leasePath)).catch(ignoreError('No rules are known', { only }));
  const stored = parseStoredObject(node?.data ?? '');
  if (!stored) return undefined;
  const { cluster, filter } = stored;
  return {
    cluster: typeof cluster === 'string' ? cluster : undefined,
    filter: readFilter(filter),
    flags: parseFlags(stored),
  };
}

function parseFlags(stored: Readonly<Record<string, unknown>>): StoredRules['flags'] {
  const { version, isExplicit, customFlags, filter = [] } = stored;
  if (version === undefined || newerFormatError('The rules', { version, known: RULES_VERSION })) return undefined;
  if (!Array.isArray(filter) || !filter.every(isFilterTerm)) return undefined;
  if (typeof isExplicit !== 'boolean' || !Array.isArray(customFlags)) return undefined;
  const known = RECORD_FLAGS.filter((name) => customFlags.includes(name));
  return known.length === customFlags.length ? { isExplicit, customFlags: known } : undefined;
}

/** Returns why an automatic agent of this ensemble cannot continue the work of the user's, or undefined if it can. */
export function findObstacleToRepeat({ cluster, flags }: StoredRules, ensemble?: string): string | undefined {
  if (!flags) return 'this version of zkd cannot tell which flags the last agent had';
  const names = flags.customFlags.map((name) => `--${name}`);
  if (names.length > 0) return `the last agent had its own ${names.join(', ')}`;
  // The name of the ensemble decides which containers an agent leaves to another ZooKeeper.
  return cluster === ensemble ? undefined : 'the last agent did not know this ensemble by its name';
}

function listCustomFlags(rules: RegistrationRules): RecordFlag[] {
  const isCustom: Record<RecordFlag, boolean> = {
    advertise: rules.advertise !== 'network',
    'host-address': rules.hostAddress !== undefined && rules.isHostAddressDerived !== true,
    network: rules.network !== undefined,
    tag: rules.tags.length > 0,
    payload: rules.payload !== 'none',
  };
  return RECORD_FLAGS.filter((name) => isCustom[name]);
}

function toStoredRules(rules: RegistrationRules): StoredRules {
  const { cluster, filter = [], isExplicit } = rules;
  return { cluster, filter, flags: { isExplicit, customFlags: listCustomFlags(rules) } };
}

const formatRules = ({ cluster, filter, flags }: StoredRules): Buffer =>
  Buffer.from(JSON.stringify({ version: RULES_VERSION, cluster, ...(filter.length > 0 && { filter }), ...flags }));

export function isSameRules(a: StoredRules | undefined, b: StoredRules | undefined): boolean {
  return a && b ? formatRules(a).equals(formatRules(b)) : a === b;
}

/** Creates the znode together with the filter. An empty one would say that an agent takes all containers. */
export async function createStoredRules(
  session: ZooKeeperSession,
  path: string,
  rules: RegistrationRules,
): Promise<void> {
  if (!rules.filter?.length) return;
  const only = (error: unknown): boolean => hasReason(error, 'node-exists') || hasCode(error, 'denied');
  await createNode(session, { path, data: formatRules(toStoredRules(rules)), parents: true }).catch(
    ignoreError('The holder of the lease stores the rules', { only }),
  );
}

/** Stores the rules of the agent that holds the lease. Returns the warnings about the filter. */
export async function writeStoredRules(
  session: ZooKeeperSession,
  leasePath: string,
  rules: RegistrationRules,
): Promise<string[]> {
  const own = toStoredRules(rules);
  const stored = await readStoredRules(session, leasePath);
  if (isSameRules(stored, own)) return [];
  const written = await session.set(leasePath, formatRules(own)).catch(
    ignoreError('The agent can register containers without storing its rules', {
      only: (error) => hasCode(error, 'denied'),
    }),
  );
  if (written || isSameFilter(stored?.filter ?? [], own.filter)) return describeFilterChange(stored, own.filter);
  return [`No permission to store the filter in "${leasePath}", so other commands follow it only while the agent runs`];
}

/** Returns the warning for an agent that replaces or clears a stored filter. */
export function describeFilterChange(rules: StoredRules | undefined, filter: ContainerFilter = []): string[] {
  const stored = rules?.filter ?? [];
  if (stored.length === 0 || isSameFilter(stored, filter)) return [];
  const change = filter.length === 0 ? 'clears it' : `replaces it with ${describeFilter(filter)}`;
  return [`The last agent had a filter (${describeFilter(stored)}), and this one ${change}`];
}
