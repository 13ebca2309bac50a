/** Plans `lb up`: validates the request and predicts the changes, without making any. */
import { describeLeftBehind } from '../../cluster/index.js';
import { describeState, type Engine } from '../../engine/index.js';
import { previewImage } from '../../engine/images/index.js';
import {
  acquireLease,
  bindToLease,
  findRegistryId,
  identifyRegistry,
  runUnderLease,
  type Clients,
} from '../registry/index.js';
import type { ChangePlan } from '../../runtime/change.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { withChosenName } from './choose-name.js';
import { choosePublication } from './choose-port.js';
import { imageRequest } from './containers.js';
import { findNetworksToJoin } from './describe.js';
import { parseServers } from './haproxy/configuration.js';
import { defaultNameOf, leasePath, successorName } from './model/names.js';
import { DEFAULTS } from './model/settings.js';
import { findSuccessor, readFiles, readSettings, type Balancer } from './observe.js';
import { rejectWorkers } from './reject-workers.js';
import { resolveRequest, type ResolvedRequest, type UpOptions } from './resolve-request.js';
import { serverKey } from './servers/servers.js';
import { readInstances } from './sync-all.js';
import { previewSync } from './sync.js';
import {
  resolveCreationSettings,
  chooseContainerStep,
  describeServerChanges,
  keepsRunning,
  pickLiveSettings,
  describeSettingsChange,
} from './up-decisions.js';
import type { UpContext, UpPreview, UpRequest, UpResult } from './up-request.js';
import { bringUpBalancer, buildInitialFiles, identifyNameHolder } from './up.js';

interface PlanContext extends Omit<UpContext, 'instances'> {
  readonly session: ZooKeeperSession;
  /** Called if this command has to wait for another `lb up`, with a description of that other command. */
  readonly onWait: (other: string) => void;
}

interface UpOutcome extends UpResult {
  /** The networks that the balancer would have to join to reach its unreachable servers. */
  readonly networksToJoin: readonly string[];
}

/**
 * Plans `lb up`. Rejects with `conflict` if the container name is taken, with `usage` if the network is unknown, with
 * `denied` if the instances cannot be read, with `refused` if they are workers, and with `engine-unavailable` if the
 * image is missing and may not be pulled.
 */
export async function planBalancer(
  options: UpOptions,
  { session, onWait, ...actionContext }: PlanContext,
): Promise<ChangePlan<UpOutcome | UpPreview>> {
  const { engine, signal } = actionContext;
  const { service, registry, timeoutMs } = options;
  const contextFor = (clients: Clients): UpContext => ({
    ...actionContext,
    engine: clients.engine,
    instances: () => unlessAborted(readInstances(clients.session, registry.root, service), signal),
  });
  const context = contextFor({ engine, session });
  const resolved = await resolveRequest(options, engine, session);
  await unlessAborted(rejectWorkers(resolved, { engine, session }), signal);
  const preview = await withChosenName(resolved, context, (name) =>
    checkRequest({ ...resolved, name }, session, context),
  );
  return {
    preview,
    async apply() {
      const registryId = await unlessAborted(identifyRegistry(session), signal);
      const { id: engineId } = await engine.identify();
      // Two concurrent calls would undo each other's changes. The lease ends with the session.
      const leaseName = options.name && (defaultNameOf(options.name, options) ?? options.name);
      const lease = await acquireLease(session, leasePath(engineId, service, leaseName), signal, onWait, {
        outageTimeoutMs: timeoutMs,
      });
      const onDelay = (warning: string): void => context.observer.warn(warning);
      const leased = contextFor(bindToLease({ engine, session }, lease, { timeoutMs, signal, onDelay }));
      const result = await withChosenName(resolved, context, (name) =>
        runUnderLease(
          leased.engine,
          () => bringUpBalancer({ ...resolved, name, registry: { ...registry, id: registryId } }, leased),
          () => describeLeftContainers(engine, name),
        ),
      );
      return { ...result, networksToJoin: await findNetworksToJoin(engine, result.balancer) };
    },
  };
}

/** Rejects if the request cannot be applied. Otherwise it returns a function that predicts the changes. */
async function checkRequest(
  resolved: ResolvedRequest & Pick<UpRequest, 'name'>,
  session: ZooKeeperSession,
  context: UpContext,
): Promise<() => Promise<UpPreview>> {
  const { engine, signal } = context;
  const { name, service, registry } = resolved;
  // Another `lb up` may be running. That command creates the registry id first and renames the container last. Reading
  // the containers first and the registry id last therefore gives a consistent result.
  const successor = await findSuccessor(engine, name, service);
  const named = await engine.findContainer(name);
  const id = (await unlessAborted(findRegistryId(session), signal)) ?? '';
  const request = { ...resolved, registry: { ...registry, id } };
  const container = named ?? successor?.container;
  const { existing, leftBehind } = await identifyNameHolder(engine, container, request);
  const creation = resolveCreationSettings(request, existing, await choosePublication(request, existing, engine));
  const step = chooseContainerStep(name, existing, creation);
  const needsImage = step.action === 'create' || step.action === 'replace';
  const [image] = await Promise.all([
    needsImage ? previewImage(engine, creation.image, imageRequest(creation.image, request, context)) : undefined,
    context.instances(),
  ]);
  return async () => {
    const plan: string[] = [];
    if (successor) plan.push(named ? `remove container ${successor.name}` : `rename ${successor.name} to ${name}`);
    plan.push(...(image?.steps ?? []));
    if (leftBehind) plan.push(describeLeftBehind(leftBehind));
    if (step.action !== 'keep') plan.push(step.text);
    if (existing && keepsRunning(step)) plan.push(...(await previewUpdate(existing, request, context)));
    else plan.push(...(await previewStart(existing, creation.network, request, context)));
    return { name, service, changed: plan.length > 0, plan };
  };
}

/** Describes the container of a balancer and its successor, after the loss of the lease. */
async function describeLeftContainers(engine: Engine, name: string): Promise<string[]> {
  const found = await Promise.all([name, successorName(name)].map((one) => engine.findContainer(one)));
  const containers = found.filter((container) => container !== undefined);
  const lines = containers.map((container) => `Container "${container.name}" ${describeState(container.state)}`);
  const isRunning = containers.some(({ state }) => state === 'running');
  const result = isRunning ? 'is running, but its change may be incomplete' : 'accepts no connections';
  return [...lines, `Balancer "${name}" ${result}`];
}

/** Describes the changes to a balancer that keeps running. */
async function previewUpdate(balancer: Balancer, request: UpRequest, context: UpContext): Promise<string[]> {
  const before = await readSettings(context.engine, balancer);
  const settings = { ...before, ...pickLiveSettings(request.explicit) };
  const synced = await previewSync(context.engine, {
    name: balancer.name,
    containerId: balancer.container.id,
    network: balancer.creation.network,
    service: request.service,
    instances: await context.instances(),
    settings,
    windowMs: request.windowMs,
  });
  return [...describeServerChanges(synced), ...describeSettingsChange(before, settings, synced)];
}

/** Describes how the files with which HAProxy starts differ from the current ones. */
async function previewStart(
  existing: Balancer | undefined,
  network: string,
  request: UpRequest,
  context: UpContext,
): Promise<string[]> {
  const before = existing ? await readSettings(context.engine, existing) : DEFAULTS;
  const settings = { ...before, ...pickLiveSettings(request.explicit) };
  const [current] = existing ? await readFiles(context.engine, existing) : [''];
  const { configuration } = await buildInitialFiles({ ...request, network, settings, existing }, context);
  const present = [...parseServers(current).values()].map(serverKey);
  const desired = [...parseServers(configuration).values()].map(serverKey);
  const added = desired.filter((server) => !present.includes(server));
  const removed = present.filter((server) => !desired.includes(server));
  const changes = { how: 'runtime', added, removed, reweighted: [] } as const;
  return [...describeServerChanges(changes), ...(existing ? describeSettingsChange(before, settings, changes) : [])];
}
