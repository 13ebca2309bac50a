/**
 * Decides which servers are "held", which means that they stay in use although they are no longer registered. Servers
 * that disappear one by one are removed immediately. If all servers disappear, or more than half within one session
 * timeout, the registry may have failed rather than the servers. The servers are then held for a while, and HAProxy's
 * own health checks decide whether they get requests. A server whose container is known to have exited is neither
 * counted nor held, because the exit explains its missing record. Pure.
 */
import { hostEntries, type Hosts } from './hosts.js';
import { serverKey, type Server } from './servers.js';
import { parseJson } from '../model/settings.js';

/** A server that is not registered any more. */
interface MissingServer {
  readonly key: string;
  /** When the server disappeared from the registry, as Unix time in milliseconds. */
  readonly since: number;
  /** Whether the server stays in use until the hold time has passed. */
  readonly isHeld: boolean;
}
export type ServerMemory = readonly MissingServer[];

export interface HoldInput {
  /** The servers that are registered now. */
  readonly registered: readonly Server[];
  /** The servers HAProxy currently sends requests to. */
  readonly present: readonly Server[];
  readonly memory: ServerMemory;
  /**
   * The keys of the servers whose containers have exited or are stopping, according to the engine. Their missing
   * records do not indicate a registry failure.
   */
  readonly ended?: ReadonlySet<string>;
  readonly now: number;
  /** How long a server is held; 0 disables holding. */
  readonly holdMs: number;
  /** The session timeout. Servers that disappear within this time of each other may be hit by the same outage. */
  readonly windowMs: number;
}

export interface HoldDecision {
  readonly kept: readonly Server[];
  readonly memory: ServerMemory;
  /** When the next hold ends (Unix time in milliseconds); null if no server is held. */
  readonly untilMs: number | null;
}

const NO_KEYS: ReadonlySet<string> = new Set();

export function decideHold({
  registered,
  present,
  memory,
  ended = NO_KEYS,
  now,
  holdMs,
  windowMs,
}: HoldInput): HoldDecision {
  const registeredKeys = new Set(registered.map(serverKey));
  const isMissing = (key: string): boolean => !registeredKeys.has(key) && !ended.has(key);
  const missingServers = present.filter((server) => isMissing(serverKey(server)));
  const missing = new Map(missingServers.map((server) => [serverKey(server), server]));
  const knownEntries = memory.filter(({ key, since }) => isMissing(key) && since <= now);
  const newKeys = [...missing.keys()].filter((key) => !knownEntries.some((entry) => entry.key === key));
  const entries: MissingServer[] = [...knownEntries, ...newKeys.map((key) => ({ key, since: now, isHeld: false }))];
  const recent = entries.filter(({ since }) => now - since < windowMs);
  const isMassLoss = registeredKeys.size === 0 || recent.length > registeredKeys.size;
  const evaluated = entries.map((entry) =>
    isMassLoss && missing.has(entry.key) && recent.includes(entry) ? { ...entry, isHeld: true } : entry,
  );
  const held = evaluated.filter(({ key, since, isHeld }) => isHeld && missing.has(key) && now - since < holdMs);
  return {
    kept: held.flatMap(({ key }) => missing.get(key) ?? []),
    memory: evaluated.filter((entry) => held.includes(entry) || (now - entry.since < windowMs && !entry.isHeld)),
    untilMs: held.length === 0 ? null : Math.min(...held.map(({ since }) => since + holdMs)),
  };
}

/** Formats a balancer's memory file, which stores the missing servers and the last known addresses of host names. */
export function formatMemory(memory: ServerMemory, hosts: Hosts = new Map()): string {
  const entries = [...memory, ...hostEntries(hosts)];
  return entries.length === 0 ? '' : `${JSON.stringify(entries)}\n`;
}

/** Parses the missing servers from a memory file. Ignores invalid entries. */
export function parseMemory(text: string): ServerMemory {
  const saved = parseJson(text);
  if (!Array.isArray(saved)) return [];
  return (saved as (Partial<MissingServer> | null)[]).filter(
    (entry): entry is MissingServer =>
      typeof entry === 'object' && entry !== null && typeof entry.key === 'string' && typeof entry.since === 'number',
  );
}
