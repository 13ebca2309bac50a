/** Builds the commands for HAProxy's socket that change the servers in its slots. Pure. */
import type { Server } from '../servers/servers.js';
import type { Slots } from './configuration.js';
import { nameOf, type NameServer } from './name-server.js';
import { hasServer, type RunningSlot } from './running.js';

export interface CommandContext {
  readonly backend: string;
  readonly nameServer: NameServer | undefined;
  /** The short id of the balancer's own container. */
  readonly ownId: string | undefined;
}

interface SlotChange {
  /** The slot as `BACKEND/SLOT`. */
  readonly target: string;
  readonly slot: RunningSlot;
  readonly server: Server | null;
}

/**
 * Returns the commands that change the current slots into the desired ones. New servers are added before old ones are
 * removed. A server in maintenance finishes its open requests, even if its slot is reused.
 */
export function slotCommands(current: readonly RunningSlot[], slots: Slots, context: CommandContext): string[] {
  const changes = current.map((slot, index): SlotChange => ({
    target: `${context.backend}/${slot.name}`,
    slot,
    server: slots[index] ?? null,
  }));
  const isRetained = ({ slot, server }: SlotChange): boolean =>
    server !== null && hasServer(slot, server, context.nameServer);
  const added = changes.filter(({ slot }) => !slot.isUsed);
  const replaced = changes.filter((change) => change.slot.isUsed && !isRetained(change));
  return [
    ...added.flatMap((change) => fillCommands(change, context)),
    ...changes.filter(isRetained).flatMap((change) => updateCommands(change, context)),
    ...replaced.flatMap((change) => [...freeCommands(change, context), ...fillCommands(change, context)]),
  ];
}

/**
 * Returns the commands that put a server into a slot. The slot must be in maintenance, so that no request goes to a
 * half-configured server. HAProxy considers a server healthy when its maintenance ends, so the server gets its weight
 * only after it has been marked as down. Its health checks then bring it up.
 */
function fillCommands({ target, slot, server }: SlotChange, { nameServer }: CommandContext): string[] {
  if (!server) return [];
  const name = nameOf(server, nameServer);
  // A slot whose lookup has failed accepts no address, and would skip its health checks when a lookup succeeds again.
  const mayBeUnresolved = slot.isNamed && (slot.isUsed || slot.isUnresolved);
  return [
    ...(mayBeUnresolved ? [`await ${slot.name}`] : []),
    ...(name === undefined ? [] : [`set server ${target} fqdn ${name}`]),
    `set server ${target} addr ${server.address} port ${server.port}`,
    `set server ${target} weight 0`,
    `set server ${target} state ready`,
    `set server ${target} health down`,
    `set server ${target} weight ${server.weight}`,
  ];
}

function updateCommands({ target, slot, server }: SlotChange, { nameServer }: CommandContext): string[] {
  if (!server) return [];
  const name = nameOf(server, nameServer);
  return [
    ...(name === undefined || slot.isNamed ? [] : [`set server ${target} fqdn ${name}`]),
    ...(server.weight === slot.weight ? [] : [`set server ${target} weight ${server.weight}`]),
  ];
}

/**
 * Returns the commands that take the server out of a slot. HAProxy cannot remove a name, and would look up that of a
 * removed container forever. So a free slot gets the balancer's own id, which the engine always knows.
 */
function freeCommands({ target, slot }: SlotChange, { nameServer, ownId }: CommandContext): string[] {
  const ownName = slot.isNamed ? nameOf({ container: ownId }, nameServer) : undefined;
  return [`set server ${target} state maint`, ...(ownName ? [`set server ${target} fqdn ${ownName}`] : [])];
}
