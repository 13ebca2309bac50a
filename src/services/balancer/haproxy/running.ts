/**
 * Parses HAProxy's state as its master socket reports it. The formats are those of the management guide for 2.6. Pure.
 */
import { BACKEND, GUARDED_BACKEND } from '../model/names.js';
import { serverKey, type Server } from '../servers/servers.js';
import { slotName, type Slots } from './configuration.js';
import { nameOf, type NameServer } from './name-server.js';

/** A server slot of HAProxy. */
export interface RunningSlot extends Server {
  readonly name: string;
  /** Whether zkd has put a server into the slot, so that it gets requests while its health check succeeds. */
  readonly isUsed: boolean;
  /** Whether HAProxy looks up the slot's address. Only a reload ends that. */
  readonly isNamed: boolean;
  /** Whether the name server does not know the slot's name. The slot gets no requests, and shows its last address. */
  readonly isUnresolved: boolean;
  /**
   * Whether the server passes its health check. While a slot is being filled, HAProxy briefly reports it as running
   * without a check. That does not count, and is recognised by its weight of 0.
   */
  readonly isUp: boolean;
}

export interface MasterState {
  /** Number of reloads so far; each one starts a new generation. */
  readonly reloads: number;
  /** Number of failed reloads since the last successful one. */
  readonly failed: number;
  /** Process id of the worker that accepts new connections; null if there is none. */
  readonly worker: number | null;
  /** Whether the current worker was started by the latest reload (or by the startup, if there was no reload). */
  readonly isFresh: boolean;
}

/**
 * Parses the output of `show proc`. Returns undefined for any other text, for example while the master restarts itself.
 */
export function parseMaster(text: string): MasterState | undefined {
  const lines = text.split('\n');
  const matches = lines.map((line) => /^\d+\s+master\s+(\d+) \[failed: (\d+)\]/.exec(line));
  const [, reloads, failed] = matches.find((match) => match !== null) ?? [];
  if (reloads === undefined) return undefined;
  const current = lines
    .slice(lines.indexOf('# workers') + 1)
    .find((line) => /^\d+\s+worker\s/.test(line) || line.startsWith('# '));
  const [, pid, age] = /^(\d+)\s+worker\s+(\d+)/.exec(current ?? '') ?? [];
  return {
    reloads: Number(reloads),
    failed: Number(failed),
    worker: pid === undefined ? null : Number(pid),
    isFresh: age === '0',
  };
}

/**
 * The bits of `srv_admin_state` that mean maintenance: forced by a command, or inherited from another server. Servers
 * that are disabled in the configuration have the first bit too.
 */
const MAINTENANCE_BITS = 0x01 | 0x02;
/** The bit of the maintenance that a failed lookup causes. HAProxy sets and clears it independently of the others. */
const UNRESOLVED_BIT = 0x20;
const RUNNING_STATE = '2';
const COLUMN = { backend: 1, name: 3, address: 4, state: 5, admin: 6, weight: 7, fqdn: 17, port: 18 } as const;

const isManagedServer = (backend: string, server: string): boolean =>
  [BACKEND, GUARDED_BACKEND].includes(backend) && /^s\d+$/.test(server);

/**
 * Parses the output of `show servers state` into slots, sorted by number. Leaves out servers that the user has added.
 * Returns undefined if the output does not contain zkd's backend. `configured` has the servers in the configuration.
 */
export function parseSlots(
  text: string,
  configured: ReadonlyMap<string, Server> = new Map(),
): RunningSlot[] | undefined {
  const rows = text.split('\n').map((line) => line.split(' '));
  const slots = rows
    .filter((row) => isManagedServer(row[COLUMN.backend] ?? '', row[COLUMN.name] ?? '') && row.length > COLUMN.port)
    .map((row) => parseSlot(row, configured));
  slots.sort((a, b) => Number(a.name.slice(1)) - Number(b.name.slice(1)));
  const isComplete = slots.length > 0 && slots.every(({ name }, index) => name === slotName(index));
  return isComplete ? slots : undefined;
}

function parseSlot(row: readonly string[], configured: ReadonlyMap<string, Server>): RunningSlot {
  const cell = (column: keyof typeof COLUMN): string => row[COLUMN[column]] ?? '';
  const stored = configured.get(cell('name'));
  const isNamed = cell('fqdn') !== '-';
  return {
    name: cell('name'),
    address: cell('address') === '-' ? (stored?.address ?? '') : cell('address'),
    port: Number(cell('port')),
    weight: Number(cell('weight')),
    container: isNamed ? cell('fqdn').split('.')[0] : stored?.container,
    isFixed: !isNamed && stored?.isFixed,
    isUsed: (Number(cell('admin')) & MAINTENANCE_BITS) === 0,
    isNamed,
    isUnresolved: (Number(cell('admin')) & UNRESOLVED_BIT) !== 0,
    isUp: cell('state') === RUNNING_STATE && Number(cell('weight')) > 0,
  };
}

export const slotsInUse = (slots: readonly RunningSlot[]): RunningSlot[] => slots.filter(({ isUsed }) => isUsed);

/** Identifies a server or a slot. One that HAProxy looks up is the same one at any address. */
export const targetOf = (server: Server, nameServer: NameServer | undefined): string =>
  serverKey({ address: nameOf(server, nameServer) ?? server.address, port: server.port });

/** Lists the targets that the slot of this server can have. A slot may have only the address so far. */
export const acceptedTargets = (server: Server, nameServer: NameServer | undefined): string[] => [
  targetOf(server, nameServer),
  ...(server.isDetached ? [] : [serverKey(server)]),
];

export const hasServer = (slot: RunningSlot, server: Server, nameServer?: NameServer): boolean =>
  slot.isUsed && acceptedTargets(server, nameServer).includes(targetOf(slot, nameServer));

/** Returns whether HAProxy's slots contain exactly the desired servers. */
export function slotsMatch(slots: readonly RunningSlot[], desired: Slots, nameServer?: NameServer): boolean {
  const matches = (slot: RunningSlot, server: Server | null | undefined): boolean =>
    server ? hasServer(slot, server, nameServer) && slot.weight === server.weight : !slot.isUsed;
  return slots.length === desired.length && slots.every((slot, index) => matches(slot, desired[index]));
}
