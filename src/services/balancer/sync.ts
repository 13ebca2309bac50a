/** Updates one balancer to the registered servers: reads its state, plans the change, applies it. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { AddressedRegistration } from '../registry/index.js';
import { newerFormatError } from '../../runtime/stored-format.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Certificate } from './model/certificate.js';
import { parseVersion } from './haproxy/configuration.js';
import { findCustomLineError } from './model/custom-lines.js';
import { CONFIGURATION_VERSION } from './model/names.js';
import { chooseServers } from './servers/choose-servers.js';
import type { ServingContainer } from './servers/container-servers.js';
import { formatMemory, parseMemory, type HoldDecision } from './servers/hold.js';
import { latestAddresses, parseHosts, type Hosts } from './servers/hosts.js';
import {
  applyHaproxyChange,
  readHaproxyState,
  lookUpHosts,
  type ChangeOutcome,
  type RunningState,
} from './haproxy/inside.js';
import { findNameServer } from './haproxy/name-server.js';
import { planHaproxyChange, type DesiredState, type HaproxyPlan } from './plan.js';
import { hasServer, slotsMatch, slotsInUse, type RunningSlot } from './haproxy/running.js';
import { findServerContainers, shortIdOf } from './servers/server-containers.js';
import { hostNamesOf, serverKey, type Server } from './servers/servers.js';
import { readLiveSettings, type LiveSettings } from './model/settings.js';

export interface SyncRequest {
  /** Name of the container, for messages. */
  readonly name: string;
  readonly containerId: string;
  /** The balancer's network. */
  readonly network: string;
  readonly service: string;
  /**
   * The instances of the service, as `selectBalanced` returns them. Undefined while the registry is unavailable: the
   * balancer then keeps its servers, and only their addresses are corrected.
   */
  readonly instances: readonly AddressedRegistration[] | undefined;
  /** Settings to change; absent ones stay as they are. */
  readonly settings?: Partial<LiveSettings>;
  /** The certificate in these settings, if HAProxy may not have it yet. */
  readonly certificate?: Certificate;
  /** The session timeout: servers that disappear within this time may have a common cause. */
  readonly windowMs: number;
  /** The ids of the containers that have exited or are stopping, by the `address:port` of their records. */
  readonly ended?: ReadonlyMap<string, string>;
  /** Limits the update to the servers of this container. Other servers stay as they are, whatever the registry says. */
  readonly only?: ServingContainer;
}

export interface SyncOutcome {
  readonly how: 'unchanged' | 'runtime' | 'reload';
  /** The servers that were added. All lists here contain servers as `address:port`. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly reweighted: readonly string[];
  /** The servers that are no longer registered, but are kept for a while in case the registry has failed. */
  readonly held: readonly string[];
  /** The instances that are registered with an address that HAProxy cannot use. */
  readonly leftOut: readonly string[];
  /** Number of servers HAProxy has now. */
  readonly servers: number;
  /** When to check the held servers again (Unix time in milliseconds); null if none are held. */
  readonly againAtMs: number | null;
}

/** The maximum number of attempts. An update starts over if another zkd process changes the balancer meanwhile. */
const MAX_ATTEMPTS = 5;

/**
 * Updates HAProxy to the registered servers: through its socket, or by a reload if the socket is not enough. Safe to
 * repeat and to run concurrently. Rejects with `failure` if HAProxy does not respond or rejects the change; HAProxy
 * then continues with its previous state.
 */
export async function syncBalancer(engine: Engine, request: SyncRequest): Promise<SyncOutcome> {
  const lookups = await lookUpAddresses(engine, request);
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
    const { decision, synced } = await planSync(engine, request, lookups);
    if (await applyWithHealthChecks(engine, request, decision)) return synced;
  }
  const { name } = request;
  throw new ZkdError('conflict', `Cannot update balancer "${name}": other processes keep changing it`, {
    details: { balancer: name },
  });
}

/** Returns what `syncBalancer` would change, without changing anything. */
export async function previewSync(engine: Engine, request: SyncRequest): Promise<SyncOutcome> {
  const { synced } = await planSync(engine, request, await lookUpAddresses(engine, request));
  return synced;
}

interface AddressLookups {
  readonly names: readonly string[];
  /** The results of looking up `names`. */
  readonly answers: ReadonlyMap<string, string | null>;
  readonly containers: Awaited<ReturnType<typeof findServerContainers>>;
}

async function lookUpAddresses(engine: Engine, request: SyncRequest): Promise<AddressLookups> {
  const names = hostNamesOf(request.instances ?? []);
  const [answers, containers] = await Promise.all([
    lookUpHosts(engine, request.containerId, names),
    findServerContainers(engine, request.network),
  ]);
  return { names, answers, containers };
}

async function planSync(
  engine: Engine,
  request: SyncRequest,
  { names, answers, containers }: AddressLookups,
): Promise<{ readonly decision: SyncDecision; readonly synced: SyncOutcome }> {
  const { name, containerId, instances, only } = request;
  const state = await readHaproxyState(engine, containerId);
  const { running, configuration } = state;
  requireKnownFormat(name, configuration);
  if (!running) throw noResponseError(name);
  const knownHosts = parseHosts(state.memory);
  const keepsHosts = only !== undefined || instances === undefined;
  const hosts = new Map([...(keepsHosts ? knownHosts : []), ...latestAddresses(names, answers, knownHosts)]);
  const settings = { ...readLiveSettings(configuration), ...request.settings };
  const nameServer = findNameServer(state.resolvConf, request.network, containers.hasOtherNetworks(containerId));
  const { servers, leftOut, held } = chooseServers({
    ...request,
    containers,
    hosts,
    resolvesIds: nameServer !== undefined,
    present: slotsInUse(running.slots),
    memory: parseMemory(state.memory),
    now: Date.now(),
    holdMs: settings.holdMs,
  });
  const desired = { servers, settings, service: request.service, nameServer, ownId: shortIdOf(containerId) };
  const plan = planHaproxyChange({ slots: running.slots, configuration }, desired);
  return { decision: { state, hosts, held, desired, plan }, synced: { ...summaryOf(plan, held), leftOut } };
}

/** Throws `refused` if a newer zkd has written the configuration of a balancer. */
export function requireKnownFormat(name: string, configuration: string): void {
  const versions = { version: parseVersion(configuration), known: CONFIGURATION_VERSION };
  const error = newerFormatError(`The configuration of balancer "${name}"`, versions, { balancer: name });
  if (error) throw error;
}

const summaryOf = (plan: HaproxyPlan, { kept, untilMs }: HoldDecision): Omit<SyncOutcome, 'leftOut'> => ({
  how: plan.kind === 'reload' || plan.kind === 'runtime' ? plan.kind : 'unchanged',
  added: plan.added,
  removed: plan.removed,
  reweighted: plan.reweighted,
  held: kept.map(serverKey),
  servers: plan.slots.filter((server) => server !== null).length,
  againAtMs: untilMs,
});

interface SyncDecision {
  readonly state: RunningState;
  readonly hosts: Hosts;
  readonly held: HoldDecision;
  readonly desired: DesiredState;
  readonly plan: HaproxyPlan;
}

/**
 * Applies the decision. HAProxy considers all servers healthy after a reload, so servers that are new or down are left
 * out of a reload, and added afterwards. A server without an address stays, because it cannot get requests.
 */
async function applyWithHealthChecks(
  engine: Engine,
  request: SyncRequest,
  decision: SyncDecision,
): Promise<RunningState | undefined> {
  const { state, plan } = decision;
  const { nameServer, settings } = decision.desired;
  const needsNoCheck = (server: Server, slot: RunningSlot | undefined): boolean => {
    if (nameServer && server.isDetached) return true;
    return slot !== undefined && slot.isUp && hasServer(slot, server, nameServer);
  };
  const servers = plan.slots.filter((server) => server !== null);
  const healthy = plan.slots.flatMap((server, index) =>
    server && needsNoCheck(server, state.running?.slots[index]) ? [server] : [],
  );
  if (plan.kind !== 'reload' || healthy.length === servers.length) return apply(engine, request, decision);
  const desired = { ...decision.desired, settings: { ...settings, slots: plan.slots.length } };
  const applyServers = (from: RunningState, subset: readonly Server[]): Promise<RunningState | undefined> => {
    const current = { configuration: from.configuration, slots: from.running?.slots ?? [] };
    const subsetPlan = planHaproxyChange(current, { ...desired, servers: subset });
    // Without the new servers, the plan may no longer ask for the reload that makes room for them.
    const kind = from === state ? 'reload' : subsetPlan.kind;
    return apply(engine, request, { ...decision, state: from, plan: { ...subsetPlan, kind } });
  };
  const reloaded = await applyServers(state, healthy);
  return reloaded && applyServers(reloaded, servers);
}

/**
 * Applies a plan and returns the new state, or undefined if another process has changed the balancer in the meantime.
 */
async function apply(
  engine: Engine,
  { name, containerId, certificate }: SyncRequest,
  { state, hosts, held, desired, plan }: SyncDecision,
): Promise<RunningState | undefined> {
  const memory = formatMemory(held.memory, hosts);
  if (plan.kind === 'nothing' && memory === state.memory) return state;
  const { commands, configuration } = plan;
  const kind = plan.kind === 'reload' ? 'reload' : 'runtime';
  const outcome = await applyHaproxyChange(engine, containerId, state, {
    kind,
    commands,
    configuration,
    memory,
    certificate,
  });
  if (outcome.kind === 'stale') return undefined;
  if (outcome.kind !== 'done')
    throw findCustomLineError(outcome.output, configuration) ?? changeFailedError(name, outcome);
  if (slotsMatch(outcome.state.running?.slots ?? [], plan.slots, desired.nameServer)) return outcome.state;
  throw new ZkdError('failure', `HAProxy of balancer "${name}" did not accept all servers`, {
    details: { balancer: name },
  });
}

function noResponseError(name: string): ZkdError {
  return new ZkdError('failure', `HAProxy of balancer "${name}" is not responding`, {
    suggestions: [cmd`docker logs ${name}`],
    details: { balancer: name, reason: 'no-answer' },
  });
}

function changeFailedError(name: string, { kind, output }: Extract<ChangeOutcome, { output: string }>): ZkdError {
  const description = {
    refused: 'rejected its new configuration, and continues with the current one',
    failed: 'did not start with its new configuration, and is still running with the previous one',
    unproven:
      'did not start with its new configuration, and zkd cannot confirm that it continues with the previous one',
  }[kind];
  const lines = output.split('\n');
  const cause = lines.find((line) => line.includes('ALERT')) ?? lines[0] ?? '';
  return new ZkdError('failure', `HAProxy of balancer "${name}" ${description}: ${cause.trim()}`, {
    // A configuration that fails the check is never loaded, so the log has nothing about it.
    suggestions: kind === 'refused' ? [] : [cmd`docker logs ${name}`],
    details: { balancer: name, reason: kind, words: output },
  });
}
