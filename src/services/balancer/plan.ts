/**
 * Compares HAProxy's state with the desired state, and plans the change. Commands to HAProxy's socket are enough while
 * the servers fit into the existing slots and no setting changes. Anything else requires a reload. Pure.
 */
import { backendOf, formatConfiguration, reloadRelevantPart, type Slots } from './haproxy/configuration.js';
import { nameOf, type NameServer } from './haproxy/name-server.js';
import { acceptedTargets, hasServer, targetOf, type RunningSlot } from './haproxy/running.js';
import { slotCommands } from './haproxy/slot-commands.js';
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

export interface DesiredState {
  readonly servers: readonly Server[];
  readonly settings: LiveSettings;
  readonly service?: string;
  /** The name server at which HAProxy looks up the servers that have a container. */
  readonly nameServer?: NameServer;
  /** The short id of the balancer's own container. */
  readonly ownId?: string;
}

export function planHaproxyChange(current: CurrentState, desired: DesiredState): HaproxyPlan {
  const { nameServer, ownId } = desired;
  const count = slotCount(current.slots.length, desired.servers.length, desired.settings.slots);
  const settings = { ...desired.settings, slots: count };
  const slots = assignSlots(current.slots, desired, count);
  const configuration = formatConfiguration(settings, slots, desired.service, nameServer);
  const reason = findReloadReason(current, { slots, configuration }, nameServer);
  const context = { backend: backendOf(settings), nameServer, ownId };
  const commands = reason === null ? slotCommands(current.slots, slots, context) : [];
  return {
    kind: classifyChange(reason, commands, configuration !== current.configuration),
    commands,
    slots,
    configuration,
    reason,
    ...diffServers(current.slots, slots, nameServer),
  };
}

function findReloadReason(
  current: CurrentState,
  { slots, configuration }: Pick<HaproxyPlan, 'slots' | 'configuration'>,
  nameServer: NameServer | undefined,
): HaproxyPlan['reason'] {
  if (slots.length !== current.slots.length) return 'slots';
  if (reloadRelevantPart(configuration) !== reloadRelevantPart(current.configuration)) return 'shape';
  const mustLoseName = (server: Server | null, index: number): boolean =>
    server !== null && nameOf(server, nameServer) === undefined && current.slots[index]?.isNamed === true;
  return slots.some(mustLoseName) ? 'slots' : null;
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
 * servers that are being removed. A slot that has had a name takes a fixed address only by a reload, so servers with a
 * name prefer such slots, and the others avoid them.
 */
function assignSlots(current: readonly RunningSlot[], { servers, nameServer }: DesiredState, count: number): Slots {
  const hasName = (server: Server): boolean => nameOf(server, nameServer) !== undefined;
  const unassigned = new Map(servers.map((server) => [targetOf(server, nameServer), server]));
  const byTarget = new Map<string, Server>();
  for (const server of unassigned.values())
    for (const target of acceptedTargets(server, nameServer)) byTarget.set(target, server);
  const slots = Array.from({ length: count }, (_, index): Server | null => {
    const slot = current[index];
    if (!slot?.isUsed) return null;
    const server = byTarget.get(targetOf(slot, nameServer));
    return server && unassigned.delete(targetOf(server, nameServer)) ? server : null;
  });
  const fill = (added: readonly Server[], prefersNamed: boolean): void => {
    const rank = (index: number): number => {
      const { isUsed = false, isNamed = false } = current[index] ?? {};
      return (isUsed ? 2 : 0) + (isNamed === prefersNamed ? 0 : 1);
    };
    const free = [...slots.keys()].filter((index) => slots[index] === null).sort((a, b) => rank(a) - rank(b));
    for (const server of added) slots[free.shift() ?? slots.length] = server;
  };
  const { named = [], fixed = [] } = Object.groupBy(unassigned.values(), (one) => (hasName(one) ? 'named' : 'fixed'));
  fill(named, true);
  fill(fixed, false);
  return slots;
}

function diffServers(
  current: readonly RunningSlot[],
  slots: Slots,
  nameServer: NameServer | undefined,
): Pick<HaproxyPlan, 'added' | 'removed' | 'reweighted'> {
  const added: string[] = [];
  const removed: string[] = [];
  const reweighted: string[] = [];
  for (const [index, server] of slots.entries()) {
    const slot = current[index];
    if (slot && server && hasServer(slot, server, nameServer)) {
      if (slot.weight !== server.weight) reweighted.push(serverKey(server));
      continue;
    }
    if (slot?.isUsed) removed.push(serverKey(slot));
    if (server) added.push(serverKey(server));
  }
  return { added, removed, reweighted };
}
