/**
 * Parses HAProxy's state as its master socket reports it. The formats are those of the management guide for 2.6. Pure.
 */
import { BACKEND, GUARDED_BACKEND } from '../model/names.js';
import { serverKey, type Server } from '../servers/servers.js';
import { slotName } from './configuration.js';

/** A server slot of HAProxy. */
export interface RunningSlot extends Server {
  readonly name: string;
  /** Whether the slot is out of maintenance, so that it gets requests while its health check succeeds. */
  readonly isUsed: boolean;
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
 * The bits of `srv_admin_state` that mean maintenance: forced by a command, inherited from another server, or caused by
 * a failed DNS lookup. Servers that are disabled in the configuration have the first bit too.
 */
const MAINTENANCE_BITS = 0x01 | 0x02 | 0x20;
const RUNNING_STATE = '2';
const COLUMN = { backend: 1, name: 3, address: 4, state: 5, admin: 6, weight: 7, port: 18 } as const;

const isManagedServer = (backend: string, server: string): boolean =>
  [BACKEND, GUARDED_BACKEND].includes(backend) && /^s\d+$/.test(server);

/**
 * Parses the output of `show servers state` into slots, sorted by number. Leaves out servers that the user has added.
 * Returns undefined if the output does not contain zkd's backend.
 */
export function parseSlots(text: string): RunningSlot[] | undefined {
  const rows = text.split('\n').map((line) => line.split(' '));
  const slots = rows
    .filter((row) => isManagedServer(row[COLUMN.backend] ?? '', row[COLUMN.name] ?? '') && row.length > COLUMN.port)
    .map((row): RunningSlot => ({
      name: row[COLUMN.name] ?? '',
      address: row[COLUMN.address] ?? '',
      port: Number(row[COLUMN.port]),
      weight: Number(row[COLUMN.weight]),
      isUsed: (Number(row[COLUMN.admin]) & MAINTENANCE_BITS) === 0,
      isUp: row[COLUMN.state] === RUNNING_STATE && Number(row[COLUMN.weight]) > 0,
    }));
  slots.sort((a, b) => Number(a.name.slice(1)) - Number(b.name.slice(1)));
  const isComplete = slots.length > 0 && slots.every(({ name }, index) => name === slotName(index));
  return isComplete ? slots : undefined;
}

export const slotsInUse = (slots: readonly RunningSlot[]): RunningSlot[] => slots.filter(({ isUsed }) => isUsed);

/** Returns whether HAProxy's slots contain exactly the desired servers. */
export function slotsMatch(slots: readonly RunningSlot[], desired: readonly (Server | null)[]): boolean {
  const describe = (server: Server | null): string => (server ? `${serverKey(server)} ${server.weight}` : '-');
  const actual = slots.map((slot) => describe(slot.isUsed ? slot : null));
  return actual.length === desired.length && actual.every((text, index) => text === describe(desired[index] ?? null));
}
