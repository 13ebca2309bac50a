/**
 * Compares HAProxy's state with the desired state, and plans the change. Commands to HAProxy's socket are enough while
 * the servers fit into the existing slots and no setting changes. Anything else requires a reload. Pure.
 */
import { backendOf, formatConfiguration, reloadRelevantPart, slotName, type Slots } from './haproxy/configuration.js';
import type { RunningSlot } from './haproxy/running.js';
import { serverKey, type Server } from './servers/servers.js';
import { MAX_SLOTS, type LiveSettings } from './model/settings.js';

export interface HaproxyPlan {
  /**
   * How the change is applied. `note` means that HAProxy is up to date, and only its configuration file is rewritten.
   */
  readonly kind: 'nothing' | 'note' | 'runtime' | 'reload';
  /** Commands for HAProxy's socket, in order. Empty for a reload. */
  readonly commands: readonly string[];
  /** The slots after the change. */
  readonly slots: Slots;
  readonly configuration: string;
  /**
   * Why a reload is needed: the settings have changed (`shape`), or more slots are needed. Null if there is no reload.
   */
  readonly reason: 'shape' | 'slots' | null;
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly reweighted: readonly string[];
}

export interface CurrentState {
  readonly slots: readonly RunningSlot[];
  /** Content of HAProxy's configuration file. */
  readonly configuration: string;
}

export function planHaproxyChange(
  current: CurrentState,
  desired: { readonly servers: readonly Server[]; readonly settings: LiveSettings; readonly service?: string },
): HaproxyPlan {
  const count = slotCount(current.slots.length, desired.servers.length, desired.settings.slots);
  const settings = { ...desired.settings, slots: count };
  const slots = assignSlots(current.slots, desired.servers, count);
  const configuration = formatConfiguration(settings, slots, desired.service);
  const reason = findReloadReason(current, count, configuration);
  const commands = reason === null ? runtimeCommands(current.slots, slots, backendOf(settings)) : [];
  return {
    kind: classifyChange(reason, commands, configuration !== current.configuration),
    commands,
    slots,
    configuration,
    reason,
    ...diffServers(current.slots, desired.servers),
  };
}

function findReloadReason(current: CurrentState, count: number, configuration: string): HaproxyPlan['reason'] {
  if (count !== current.slots.length) return 'slots';
  return reloadRelevantPart(configuration) === reloadRelevantPart(current.configuration) ? null : 'shape';
}

function classifyChange(
  reloadReason: HaproxyPlan['reason'],
  commands: readonly string[],
  hasFileChanged: boolean,
): HaproxyPlan['kind'] {
  if (reloadReason !== null) return 'reload';
  if (commands.length > 0) return 'runtime';
  return hasFileChanged ? 'note' : 'nothing';
}

/**
 * Returns the number of slots, which never shrinks. If the servers do not fit, the result is at least twice the number
 * of servers (up to `MAX_SLOTS`), so that further servers can be added without a reload.
 */
function slotCount(current: number, needed: number, requested: number): number {
  const min = Math.max(current, requested);
  if (needed <= min) return min;
  const powerOfTwo = 2 ** Math.ceil(Math.log2(needed * 2));
  return Math.max(needed, Math.min(MAX_SLOTS, powerOfTwo));
}

/**
 * Assigns servers to slots. Existing servers keep theirs. New servers get free slots first, and then the slots of
 * servers that are being removed.
 */
function assignSlots(current: readonly RunningSlot[], servers: readonly Server[], count: number): Slots {
  const desired = new Map(servers.map((server) => [serverKey(server), server]));
  const slots = Array.from({ length: count }, (_, index): Server | null => {
    const slot = current[index];
    const server = slot?.isUsed ? desired.get(serverKey(slot)) : undefined;
    if (server) desired.delete(serverKey(server));
    return server ?? null;
  });
  const unassigned = [...slots.keys()].filter((index) => slots[index] === null);
  const free = [
    ...unassigned.filter((index) => current[index]?.isUsed !== true),
    ...unassigned.filter((index) => current[index]?.isUsed === true),
  ];
  for (const server of desired.values()) slots[free.shift() ?? slots.length] = server;
  return slots;
}

/**
 * Returns the socket commands that change the current slots into the desired ones. New servers are added before old
 * ones are removed. A server in maintenance finishes its open requests, even if its slot is reused.
 */
function runtimeCommands(current: readonly RunningSlot[], slots: Slots, backend: string): string[] {
  const steps = current.map((slot, index) => ({
    slot,
    name: `${backend}/${slotName(index)}`,
    server: slots[index] ?? null,
  }));
  const isReplaced = ({ slot, server }: (typeof steps)[number]): boolean =>
    slot.isUsed && (server === null || serverKey(slot) !== serverKey(server));
  const added = steps.filter(({ slot, server }) => server !== null && !slot.isUsed);
  const replaced = steps.filter(isReplaced);
  const retained = steps.filter((step) => step.slot.isUsed && !isReplaced(step));
  return [
    ...added.flatMap(({ name, server }) => fillSlotCommands(name, server)),
    ...retained.flatMap(({ name, slot, server }) =>
      server && server.weight !== slot.weight ? [`set server ${name} weight ${server.weight}`] : [],
    ),
    ...replaced.flatMap(({ name, server }) => [`set server ${name} state maint`, ...fillSlotCommands(name, server)]),
  ];
}

/**
 * Returns the commands that put a server into a slot. The slot must be in maintenance, so that no request goes to a
 * half-configured server. HAProxy considers a server healthy when its maintenance ends, so the server gets its weight
 * only after it has been marked as down. Its health checks then bring it up.
 */
function fillSlotCommands(name: string, server: Server | null): string[] {
  if (!server) return [];
  return [
    `set server ${name} addr ${server.address} port ${server.port}`,
    `set server ${name} weight 0`,
    `set server ${name} state ready`,
    `set server ${name} health down`,
    `set server ${name} weight ${server.weight}`,
  ];
}

function diffServers(
  current: readonly RunningSlot[],
  servers: readonly Server[],
): Pick<HaproxyPlan, 'added' | 'removed' | 'reweighted'> {
  const before = new Map(current.filter(({ isUsed }) => isUsed).map((slot) => [serverKey(slot), slot.weight]));
  const after = new Map(servers.map((server) => [serverKey(server), server.weight]));
  const keys = [...after.keys()];
  return {
    added: keys.filter((key) => !before.has(key)),
    removed: [...before.keys()].filter((key) => !after.has(key)),
    reweighted: keys.filter((key) => before.has(key) && before.get(key) !== after.get(key)),
  };
}
