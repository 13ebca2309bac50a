/**
 * `lb up`: creates a balancer, or brings an existing one to the requested settings with the smallest sufficient change:
 * through HAProxy's socket, by a reload, or by a new container.
 */
import { isUp, type Engine } from '../engine/index.js';
import { hasReason, ZkdError } from '../errors.js';
import { awaitAnswer } from './await-answer.js';
import { serversIn } from './haproxy/configuration.js';
import { balancerFiles, type BalancerFiles } from './container-spec.js';
import { createBalancer, replaceBalancer, settleReplacement, startBalancer, type Wanted } from './containers.js';
import { describeBalancer } from './describe.js';
import { containerNameOf, DEFAULT_IMAGE } from './model/names.js';
import { decideHold, formatMemory, readMemory } from './servers/hold.js';
import { latestAddresses, readHosts } from './servers/hosts.js';
import { asBalancer, newerBalancer, readFiles, readSettings, type Balancer } from './observe.js';
import { makePlan } from './plan.js';
import { findServerContainers } from './servers/server-containers.js';
import { drainedOf, hostNamesOf, serversOf } from './servers/servers.js';
import { DEFAULTS, type CreationSettings, type LiveSettings } from './model/settings.js';
import { syncBalancer, type Synced } from './sync.js';
import type { UpContext, UpRequest, UpResult } from './up-request.js';

/**
 * Creates or updates a balancer. Safe to repeat, also after it was killed at any point. Rejects with `conflict` if the
 * container name or port is taken, or the balancer belongs to another service; whatever this call created is removed
 * then.
 */
export async function bringUpBalancer(request: UpRequest, context: UpContext): Promise<UpResult> {
  const { engine, signal } = context;
  const name = request.name ?? containerNameOf(request.service);
  await settleReplacement(engine, name, request.service);
  const existing = await findOwn(engine, name, request);
  const before = existing ? await readSettings(engine, existing) : DEFAULTS;
  const settings = { ...before, ...liveOf(request.given) };
  const creation = creationOf(request, existing);
  const { network } = creation;
  const first = await firstFiles({ ...request, network, settings, existing }, context);
  const { certificate } = request;
  const wanted = { name, creation, ...first, certificate };
  const plan: string[] = [];
  const id = await converge(existing, wanted, request, context, plan);
  signal.throwIfAborted();
  const servers = await syncBalancer(engine, {
    name,
    containerId: id,
    network,
    service: request.service,
    instances: await context.instances(),
    settings,
    certificate,
    windowMs: request.windowMs,
  });
  const lines = [
    ...plan,
    ...linesOf(servers),
    ...(plan.length === 0 && existing ? noteOf(before, settings, servers) : []),
  ];
  const container = await engine.findContainer(id);
  const balancer = container && asBalancer(container);
  if (!balancer)
    throw new ZkdError('not-found', `Balancer "${name}" was removed in the meantime`, { details: { balancer: name } });
  return { balancer: await describeBalancer(engine, balancer), changed: lines.length > 0, plan: lines, servers };
}

const liveOf = (given: UpRequest['given']): Partial<LiveSettings> =>
  Object.fromEntries(Object.entries(given).filter(([key]) => key in DEFAULTS));

async function findOwn(engine: Engine, name: string, { service, registry }: UpRequest): Promise<Balancer | undefined> {
  const container = await engine.findContainer(name);
  if (!container) return undefined;
  const balancer = asBalancer(container);
  const other = (what: string, suggestions: readonly string[]): ZkdError =>
    new ZkdError('conflict', `Container "${name}" is ${what}`, {
      suggestions,
      details: { reason: 'name-taken', container: name },
    });
  if (!balancer) throw newerBalancer(container) ?? other('not a balancer of zkd', [`zkd lb up ${service} --name NAME`]);
  const { creation } = balancer;
  const ways = [`zkd lb rm ${name} --force`, `zkd lb up ${service} --name NAME`];
  if (creation.service !== service) throw other(`the balancer of service "${creation.service}"`, ways);
  if (creation.registry.id !== registry.id || creation.registry.root !== registry.root) {
    throw other(`a balancer of service "${service}" in another registry (${whereOf(creation)})`, ways);
  }
  return balancer;
}

const whereOf = ({ registry: { cluster, connect, root } }: CreationSettings): string =>
  `${cluster ?? connect ?? 'not known'}, ${root}`;

function creationOf(
  { service, registry, given, network }: UpRequest,
  existing: Balancer | undefined,
): CreationSettings {
  const old = existing?.creation;
  const wantedNetwork = given.network ?? old?.network ?? network;
  if (wantedNetwork === undefined) {
    throw new ZkdError('usage', 'With --connect you also have to give the network of the servers: --network', {
      suggestions: ['--network NAME'],
    });
  }
  return {
    ...old,
    service,
    registry: old?.registry ?? registry,
    publish: given.publish ?? old?.publish ?? null,
    network: wantedNetwork,
    image: given.image ?? old?.image ?? DEFAULT_IMAGE,
  };
}

interface First {
  readonly settings: LiveSettings;
  readonly existing: Balancer | undefined;
  readonly windowMs: number;
  readonly service: string;
  readonly network: string;
}

/**
 * Returns the files for the first start. They contain the registered servers and those kept from before, so that
 * clients never see an empty balancer. Host names have their last known addresses until they are looked up inside the
 * container.
 */
async function firstFiles(
  { settings, existing, windowMs, service, network }: First,
  { engine, instances }: UpContext,
): Promise<BalancerFiles> {
  const containers = await findServerContainers(engine, network);
  const registered = containers.present(await instances());
  const [configuration, memory] = existing ? await readFiles(engine, existing) : ['', ''];
  const hosts = latestAddresses(hostNamesOf(registered), new Map(), readHosts(memory));
  const { servers } = serversOf(registered, hosts);
  const present = serversIn(configuration);
  const held = decideHold({
    registered: servers,
    present,
    ended: new Set([...containers.taken(present), ...drainedOf(registered, hosts)]),
    memory: readMemory(memory),
    now: Date.now(),
    holdMs: settings.holdMs,
    windowMs,
  });
  const wanted = { servers: [...containers.identify(servers, present), ...held.kept], settings, service };
  const plan = makePlan({ slots: [], configuration: '' }, wanted);
  return { configuration: plan.configuration, memory: formatMemory(held.memory, hosts) };
}

/** Makes sure that a container with these settings runs, and returns its id. */
async function converge(
  existing: Balancer | undefined,
  wanted: Wanted,
  request: UpRequest,
  context: UpContext,
  plan: string[],
): Promise<string> {
  const { name, creation } = wanted;
  const { engine, observer, signal } = context;
  const step = async <T>(what: string, work: () => Promise<T>): Promise<T> => {
    observer.start(what);
    try {
      const done = await work();
      observer.end(what, 'done');
      plan.push(what);
      return done;
    } catch (error) {
      observer.end(what, 'failed');
      throw error;
    }
  };
  if (!existing) {
    return step(`create container ${name}`, () =>
      createBalancer(wanted, request, context).catch(async (error: unknown) => {
        // Another zkd, with another registry, was faster. This says whose the container is.
        if (hasReason(error, 'name-taken')) await findOwn(engine, name, request);
        throw error;
      }),
    );
  }
  const { id, state } = existing.container;
  const differences = differencesOf(existing.creation, creation);
  if (differences.length > 0) {
    return step(`replace container ${name} (${differences.join(', ')})`, () =>
      replaceBalancer(existing, wanted, request, context),
    );
  }
  const start = async (): Promise<void> => {
    if (state === 'paused') await engine.unpauseContainer(id);
    // Write the files again: they may be the reason why the container stopped.
    else await engine.writeFiles(id, balancerFiles(wanted));
    if (!isUp({ state })) await startBalancer(engine, id, creation.publish);
    await awaitAnswer(engine, name, id, { timeoutMs: request.timeoutMs, signal }, wanted.configuration);
  };
  if (state === 'running') await awaitAnswer(engine, name, id, { timeoutMs: request.timeoutMs, signal });
  else await step(`start container ${name}`, start);
  return id;
}

function differencesOf(old: CreationSettings, wanted: CreationSettings): string[] {
  const keys = ['publish', 'network', 'image'] as const;
  return keys.filter((key) => JSON.stringify(old[key]) !== JSON.stringify(wanted[key]));
}

function linesOf({ how, added, removed, reweighted }: Synced): string[] {
  return [
    ...(how === 'reload' ? ['reload HAProxy'] : []),
    ...added.map((server) => `add server ${server}`),
    ...removed.map((server) => `remove server ${server}`),
    ...reweighted.map((server) => `change weight of server ${server}`),
  ];
}

/** Reports a change of settings that affects only the configuration file. */
const noteOf = (before: LiveSettings, after: LiveSettings, { how }: Synced): string[] =>
  how !== 'reload' && JSON.stringify(before) !== JSON.stringify(after) ? ['save settings'] : [];
