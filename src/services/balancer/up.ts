/**
 * `lb up`: creates a balancer, or brings an existing one to the requested settings with the smallest sufficient change:
 * through HAProxy's socket, by a reload, or by a new container.
 */
import { describeLeftBehind, isLeftBehind } from '../../cluster/index.js';
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { hasReason, ZkdError } from '../../errors.js';
import { waitForHaproxy } from './wait-for-haproxy.js';
import { parseServers } from './haproxy/configuration.js';
import type { BalancerFiles } from './container-spec.js';
import {
  createBalancer,
  reconnectBalancer,
  replaceBalancer,
  resumeBalancer,
  finishInterruptedReplacement,
  type DesiredBalancer,
} from './containers.js';
import { choosePublication } from './choose-port.js';
import { describeBalancer } from './describe.js';
import { defaultNameOf } from './model/names.js';
import { formatMemory, parseMemory } from './servers/hold.js';
import { latestAddresses, parseHosts } from './servers/hosts.js';
import { asBalancer, readFiles, readSettings, type Balancer } from './observe.js';
import { planHaproxyChange } from './plan.js';
import { chooseServers } from './servers/choose-servers.js';
import { findServerContainers } from './servers/server-containers.js';
import { hostNamesOf } from './servers/servers.js';
import { DEFAULTS, type LiveSettings } from './model/settings.js';
import { requireKnownFormat, syncBalancer } from './sync.js';
import {
  resolveCreationSettings,
  chooseContainerStep,
  describeServerChanges,
  keepsRunning,
  pickLiveSettings,
  describeSettingsChange,
  type ContainerStep,
} from './up-decisions.js';
import { requireMatchingBalancer } from './followers.js';
import type { UpContext, UpRequest, UpResult } from './up-request.js';
import { step } from '../../runtime/step-observer.js';

/** How many ports of `--publish auto` the engine may reject before zkd gives up. */
const MAX_REFUSED_PORTS = 5;

/**
 * Creates or updates a balancer. Safe to repeat, even after it was killed at any point. Rejects with `conflict` if the
 * container name or port is taken, or the balancer belongs to another service. In that case it removes whatever it has
 * created.
 */
export async function bringUpBalancer(request: UpRequest, context: UpContext): Promise<UpResult> {
  const refusedPorts: number[] = [];
  for (;;) {
    try {
      return await attemptUp(request, refusedPorts, context);
    } catch (error) {
      const mayRetry = request.explicit.publish?.port === 'auto' && refusedPorts.length < MAX_REFUSED_PORTS;
      if (!mayRetry || !(error instanceof ZkdError) || !hasReason(error, 'port-taken')) throw error;
      refusedPorts.push(Number(error.details['port']));
    }
  }
}

async function attemptUp(request: UpRequest, refusedPorts: readonly number[], context: UpContext): Promise<UpResult> {
  const { engine, signal } = context;
  const { name } = request;
  await finishInterruptedReplacement(engine, name, request.service);
  const { existing, leftBehind } = await identifyNameHolder(engine, await engine.findContainer(name), request);
  const before = existing ? await readSettings(engine, existing) : DEFAULTS;
  const settings = { ...before, ...pickLiveSettings(request.explicit) };
  const publish = await choosePublication(request, existing, engine, refusedPorts);
  const creation = resolveCreationSettings(request, existing, publish);
  const { network } = creation;
  const files = await buildInitialFiles({ ...request, network, settings, existing }, context);
  const { certificate } = request;
  const desired = { name, alias: defaultNameOf(name, creation), creation, ...files, certificate, leftBehind };
  const containerStep = chooseContainerStep(name, existing, creation);
  const id = await ensureContainer(containerStep, desired, request, context);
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
    ...(leftBehind ? [describeLeftBehind(leftBehind)] : []),
    ...(containerStep.action === 'keep' ? [] : [containerStep.text]),
    // A HAProxy that has just started is reloaded to use the engine's name server, which is a part of its start.
    ...describeServerChanges(keepsRunning(containerStep) ? servers : { ...servers, how: 'runtime' }),
    ...(keepsRunning(containerStep) ? describeSettingsChange(before, settings, servers) : []),
  ];
  const container = await engine.findContainer(id);
  const balancer = container && asBalancer(container);
  if (!balancer)
    throw new ZkdError('not-found', `Balancer "${name}" was removed while this command was running`, {
      details: { balancer: name },
    });
  return { balancer: await describeBalancer(engine, balancer), changed: lines.length > 0, plan: lines, servers };
}

interface NameHolder {
  readonly existing?: Balancer;
  readonly leftBehind?: ContainerSummary;
}

/**
 * Decides whether the container with the balancer's name is that balancer, or was left behind by a temporary ensemble.
 * Rejects with `conflict` if it is neither.
 */
export async function identifyNameHolder(
  engine: Engine,
  container: ContainerSummary | undefined,
  request: UpRequest,
): Promise<NameHolder> {
  if (!container) return {};
  try {
    return { existing: await requireMatchingBalancer(engine, container, request) };
  } catch (error) {
    const isReplaceable =
      hasReason(error, 'name-taken') && (await isLeftBehind(engine, container, request.dependentLabels));
    if (!isReplaceable) throw error;
    return { leftBehind: container };
  }
}

interface InitialFilesRequest {
  readonly settings: LiveSettings;
  readonly existing: Balancer | undefined;
  readonly windowMs: number;
  readonly service: string;
  readonly network: string;
}

/**
 * Returns the files with which HAProxy starts. They contain the registered servers, and any unregistered servers that
 * the existing balancer still keeps, so that clients never see an empty balancer. Host names get their last known
 * addresses, because they can be looked up only inside the running container. The engine's name server is
 * known only there too, so all servers start with their current addresses.
 */
export async function buildInitialFiles(
  { settings, existing, windowMs, service, network }: InitialFilesRequest,
  { engine, instances }: UpContext,
): Promise<BalancerFiles> {
  const containers = await findServerContainers(engine, network);
  const registered = await instances();
  const [configuration, memory] = existing ? await readFiles(engine, existing) : ['', ''];
  if (existing) requireKnownFormat(existing.name, configuration);
  const hosts = latestAddresses(hostNamesOf(registered), new Map(), parseHosts(memory));
  const { servers, held } = chooseServers({
    instances: registered,
    containers,
    hosts,
    resolvesIds: false,
    present: [...parseServers(configuration).values()],
    memory: parseMemory(memory),
    now: Date.now(),
    holdMs: settings.holdMs,
    windowMs,
  });
  const plan = planHaproxyChange({ slots: [], configuration: '' }, { servers, settings, service });
  return { configuration: plan.configuration, memory: formatMemory(held.memory, hosts) };
}

/** Ensures that a container with these settings is running, and returns its id. */
async function ensureContainer(
  containerStep: ContainerStep,
  desired: DesiredBalancer,
  request: UpRequest,
  context: UpContext,
): Promise<string> {
  const { engine, signal } = context;
  if (containerStep.action === 'keep') {
    const { id } = containerStep.existing.container;
    await waitForHaproxy(engine, desired.name, id, { timeoutMs: request.timeoutMs, signal });
    return id;
  }
  // A creation that loses its name or its port to another job is repeated, and the command reports any other failure.
  const isOptional = containerStep.action === 'create';
  const change = (): Promise<string> => changeContainer(containerStep, desired, request, context);
  return step(context, containerStep.text, change, { isOptional });
}

async function changeContainer(
  containerStep: ContainerStep,
  desired: DesiredBalancer,
  request: UpRequest,
  context: UpContext,
): Promise<string> {
  if (containerStep.action === 'create') {
    return createBalancer(desired, request, context).catch(async (error: unknown) => {
      // Another zkd process, which uses another registry, may have created the container first. In that case,
      // `requireMatchingBalancer` throws a more precise error.
      const other = hasReason(error, 'name-taken') && (await context.engine.findContainer(desired.name));
      if (other) await requireMatchingBalancer(context.engine, other, request);
      throw error;
    });
  }
  const { existing } = containerStep;
  if (containerStep.action === 'replace') return replaceBalancer(existing, desired, request, context);
  if (containerStep.action === 'connect') await reconnectBalancer(existing, request, context);
  else await resumeBalancer(existing, desired, request, context);
  return existing.container.id;
}
