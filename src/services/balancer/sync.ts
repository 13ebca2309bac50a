/** Updates one balancer to the registered servers: reads its state, plans the change, applies it. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { AddressedRegistration } from '../registry/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { Certificate } from './model/certificate.js';
import { parseContainerIds } from './haproxy/configuration.js';
import { findCustomLineError } from './model/custom-lines.js';
import { isServerOf, type ServingContainer } from './servers/container-servers.js';
import { decideHold, formatMemory, parseMemory, type HoldDecision, type HoldInput } from './servers/hold.js';
import { latestAddresses, parseHosts, type Hosts } from './servers/hosts.js';
import {
  applyHaproxyChange,
  readHaproxyState,
  lookUpHosts,
  type ChangeOutcome,
  type RunningState,
} from './haproxy/inside.js';
import { planHaproxyChange, type HaproxyPlan } from './plan.js';
import { slotsMatch, slotsInUse } from './haproxy/running.js';
import { findServerContainers } from './servers/server-containers.js';
import { listDrainedKeys, hostNamesOf, serverKey, toServers, type Server } from './servers/servers.js';
import { readLiveSettings, type LiveSettings } from './model/settings.js';

export interface SyncRequest {
  /** Name of the container, for messages. */
  readonly name: string;
  readonly containerId: string;
  /** The balancer's network. */
  readonly network: string;
  readonly service: string;
  /** The instances of the service, as `selectBalanced` returns them. */
  readonly instances: readonly AddressedRegistration[];
  /** Settings to change; absent ones stay as they are. */
  readonly settings?: Partial<LiveSettings>;
  /** The certificate in these settings, if HAProxy may not have it yet. */
  readonly certificate?: Certificate;
  /** The session timeout: servers that disappear within this time may have a common cause. */
  readonly windowMs: number;
  /** The servers (`address:port`) whose containers are known to have exited or to be stopping. */
  readonly ended?: ReadonlySet<string>;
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
    const { decision, settings, synced } = await planSync(engine, request, lookups);
    if (await applyWithHealthChecks(engine, request, decision, settings)) return synced;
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
  const names = hostNamesOf(request.instances);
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
): Promise<{ readonly decision: SyncDecision; readonly settings: LiveSettings; readonly synced: SyncOutcome }> {
  const instances = containers.withoutOutdated(request.instances);
  const state = await readHaproxyState(engine, request.containerId);
  const { running } = state;
  if (!running) throw noResponseError(request.name);
  const { only } = request;
  const knownHosts = parseHosts(state.memory);
  const hosts = new Map([...(only ? knownHosts : []), ...latestAddresses(names, answers, knownHosts)]);
  const { servers, leftOut } = toServers(instances, hosts);
  const settings = { ...readLiveSettings(state.configuration), ...request.settings };
  const containerIds = parseContainerIds(state.configuration);
  const present = slotsInUse(running.slots).map((slot) => ({ ...slot, container: containerIds.get(slot.name) }));
  const memory = parseMemory(state.memory);
  const isSelected = (server: Server): boolean => !only || isServerOf(only, server, hosts);
  const selected = containers.identify(servers, present).filter(isSelected);
  const untouched = present.filter((server) => !isSelected(server));
  const holdInput: HoldInput = {
    registered: servers,
    present,
    memory,
    now: Date.now(),
    holdMs: settings.holdMs,
    windowMs: request.windowMs,
    ended: new Set([
      ...(request.ended ?? []),
      ...containers.listOutdatedKeys(present),
      ...listDrainedKeys(instances, hosts),
    ]),
  };
  const held: HoldDecision = only ? { kept: [], memory, untilMs: null } : decideHold(holdInput);
  const current = { slots: running.slots, configuration: state.configuration };
  const desiredServers = [...untouched, ...selected, ...held.kept];
  const plan = planHaproxyChange(current, { servers: desiredServers, settings, service: request.service });
  return { decision: { state, hosts, held, plan }, settings, synced: { ...summaryOf(plan, held), leftOut } };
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
  readonly plan: HaproxyPlan;
}

/**
 * Applies the decision. HAProxy considers all servers healthy after a reload, so servers that are new or down are left
 * out of a reload, and added afterwards.
 */
async function applyWithHealthChecks(
  engine: Engine,
  request: SyncRequest,
  decision: SyncDecision,
  settings: LiveSettings,
): Promise<RunningState | undefined> {
  const { state, plan } = decision;
  const servers = plan.slots.filter((server) => server !== null);
  const upKeys = new Set(state.running?.slots.filter(({ isUp }) => isUp).map(serverKey));
  const healthy = servers.filter((server) => upKeys.has(serverKey(server)));
  if (plan.kind !== 'reload' || healthy.length === servers.length) return apply(engine, request, decision);
  const desired = { settings: { ...settings, slots: plan.slots.length }, service: request.service };
  const applyServers = (from: RunningState, subset: readonly Server[]): Promise<RunningState | undefined> => {
    const current = { configuration: from.configuration, slots: from.running?.slots ?? [] };
    const subsetPlan = planHaproxyChange(current, { ...desired, servers: subset });
    return apply(engine, request, { ...decision, state: from, plan: subsetPlan });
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
  { state, hosts, held, plan }: SyncDecision,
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
  if (slotsMatch(outcome.state.running?.slots ?? [], plan.slots)) return outcome.state;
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
