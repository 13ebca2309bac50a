/**
 * Finds what the user means by the name of an instance. The first of these meanings that matches is used:
 *
 * 1. `SERVICE/ID`, for any name with a slash.
 * 2. The name or id of a container, as the records have it, or else as the engine has it. The default name of a
 *    registered replica with a fallback name comes before another ensemble's container of that name.
 * 3. The id or the address of an instance.
 * 4. A service, if the caller accepts one.
 */
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { aboutCredentials, cmd } from '../../../runtime/text/suggestion.js';
import { formatServer, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { defaultNameOf, findOwnName } from './fallback-names.js';
import { joinContainers, MIN_ID_LENGTH, type EngineView, type Registration } from './join-containers.js';
import { viewEngine } from './list-registrations.js';
import { readRegistry, type Instance, type RegistryView } from './read-registry.js';

export interface SelectorContext {
  readonly session: ZooKeeperSession;
  readonly root: string;
  /** Returns the containers of the engine, or undefined if it is unavailable. Called only if the records need it. */
  readonly view: () => Promise<EngineView | undefined>;
  /** Called with the part of the registry that was read. */
  readonly onRead?: (registry: RegistryView) => void;
  readonly acceptsService?: boolean;
}

interface ContainerSelectorContext extends Pick<SelectorContext, 'session' | 'root'> {
  readonly engine: Engine;
  /** The selected ensemble, whose own replica a default name means. */
  readonly cluster?: string;
}

interface Selection {
  readonly meaning: 'full-name' | 'container' | 'id-or-address' | 'service';
  readonly instances: readonly Instance[];
  /** Whether other records may match, which only the unavailable engine could relate to the name. */
  readonly isIncomplete?: boolean;
}

interface FullName {
  readonly service: string;
  readonly id: string;
}

/** The number of instances that the error for an ambiguous name lists. */
const MAX_LISTED = 10;
const NO_RECORD = 'Nothing is registered for';
const NO_CONTAINER = 'There is no container on this engine and no instance named';

/** Returns all instances of a container or a service, or else the one instance that the name identifies. */
export async function selectInstances(name: string, context: SelectorContext): Promise<readonly Instance[]> {
  const { meaning, instances } = await select(name, context);
  if (meaning === 'id-or-address' && instances.length > 1) throw ambiguousError(name, instances);
  return instances;
}

/** Returns the id of the container on this engine that has this name, or whose instance has it. */
export async function selectContainer(
  name: string,
  { engine, session, root, cluster }: ContainerSelectorContext,
): Promise<string> {
  // Such a container need not be registered.
  const ownName = await findOwnName(name, cluster, engine);
  const named = splitFullName(name).length === 0 ? await engine.findContainer(ownName) : undefined;
  if (named) return named.id;
  const view = await viewEngine(engine);
  const { instances } = await select(name, { session, root, view: async () => view }, NO_CONTAINER);
  const registrations = joinContainers(instances, view);
  const containerIds = new Set(registrations.map(({ container }) => container?.id));
  if (containerIds.size > 1) throw ambiguousError(name, instances);
  const [{ container }] = registrations as [Registration];
  if (container && container.state !== null) return container.id;
  const origin = container ? `: it was registered for "${container.name}" on ${container.host}` : '';
  throw new ZkdError('not-found', `Instance "${name}" has no container on this engine${origin}`, {
    suggestions: [cmd`zkd containers ls --output wide`],
    details: { instance: name, container: container?.name ?? name },
  });
}

/** Returns at least one instance. Rejects with `not-found`, or with `denied` if an unreadable record may match. */
async function select(name: string, context: SelectorContext, absence: string = NO_RECORD): Promise<Selection> {
  const fullNames = splitFullName(name);
  const registry = await readCandidates(fullNames, context);
  context.onRead?.(registry);
  const selection = await match(name, registry.instances, context);
  if (selection.instances.length > 0) return selection;
  const ofService = context.acceptsService ? registry.instances.filter(({ service }) => service === name) : [];
  if (ofService.length > 0) return { meaning: 'service', instances: ofService };
  const [path] = registry.denied;
  if (path === undefined) throw notFoundError(name, registry.instances, absence, selection);
  throw new ZkdError('denied', `Cannot find the records of "${name}": no permission to read "${path}"`, {
    suggestions: [aboutCredentials('Pass credentials with --auth-file or ZKD_AUTH')],
    details: { path },
  });
}

/**
 * Returns each way to split `SERVICE/ID`, or none for a name without a slash. Both parts may contain slashes, so any
 * slash may be the separator. Throws `usage` if the name or one of its parts is empty.
 */
function splitFullName(name: string): FullName[] {
  const fullNames = [...name.matchAll(/\//g)]
    .map(({ index }) => ({ service: name.slice(0, index), id: name.slice(index + 1) }))
    .filter(({ service, id }) => service !== '' && id !== '');
  if (fullNames.length > 0 || (name !== '' && !name.includes('/'))) return fullNames;
  throw new ZkdError('usage', `${JSON.stringify(name)} is not an instance name: use SERVICE/ID or a container`, {
    suggestions: [cmd`zkd containers ls -o name`],
  });
}

/** Reads the services of these names, or all services if there are no names. */
async function readCandidates(
  fullNames: readonly FullName[],
  { session, root }: SelectorContext,
): Promise<RegistryView> {
  if (fullNames.length === 0) return readRegistry(session, { root });
  const views = await Promise.all(fullNames.map(({ service }) => readRegistry(session, { root, service })));
  return {
    instances: views.flatMap(({ instances }) => instances),
    denied: views.flatMap(({ denied }) => denied),
    warnings: views.flatMap(({ warnings }) => warnings),
  };
}

async function match(name: string, instances: readonly Instance[], context: SelectorContext): Promise<Selection> {
  if (name.includes('/'))
    return { meaning: 'full-name', instances: instances.filter((instance) => fullNameOf(instance) === name) };
  const isContainer = (containerName: string | undefined, id: string | null): boolean =>
    containerName === name || (name.length >= MIN_ID_LENGTH && id?.startsWith(name) === true);
  const recorded = instances.filter(({ record }) => isContainer(record.container?.name, record.containerId));
  if (recorded.length > 0) return { meaning: 'container', instances: recorded };
  const view = await context.view();
  const isRegistered = (id: string): boolean => instances.some(({ record }) => record.containerId === id);
  const container =
    view?.containers.find((candidate) => defaultNameOf(candidate) === name && isRegistered(candidate.id)) ??
    view?.containers.find((candidate) => isContainer(candidate.name, candidate.id));
  if (container) {
    const registrations = joinContainers(instances, view);
    const ofContainer = instances.filter((_, index) => registrations[index]?.container?.id === container.id);
    return { meaning: 'container', instances: ofContainer };
  }
  const named = instances.filter((instance) => instance.id === name || addressOf(instance) === name);
  const isIncomplete = !view && instances.some(({ record }) => !record.container);
  return { meaning: 'id-or-address', instances: named, isIncomplete };
}

const fullNameOf = ({ service, id }: FullName): string => `${service}/${id}`;

const addressOf = ({ record: { address, port } }: Instance): string | null =>
  address === null || port === null ? address : formatServer({ host: address, port });

function notFoundError(
  name: string,
  instances: readonly Instance[],
  absence: string,
  { isIncomplete }: Selection,
): ZkdError {
  const [fullName] = splitFullName(name);
  if (fullName) {
    const { service, id } = fullName;
    return new ZkdError('not-found', `No instance "${id}" of service "${service}" is registered`, {
      suggestions: [cmd`zkd containers ls ${service}`],
      details: {
        reason: 'not-registered',
        instance: name,
        service,
        id,
        registered: instances.map((instance) => instance.id),
      },
    });
  }
  const isService = instances.some(({ service }) => service === name);
  const isAbsent = !isService && !isIncomplete;
  const message = isService ? `"${name}" is a service: pass one of its instances` : `${absence} "${name}"`;
  return new ZkdError('not-found', message, {
    suggestions: [isService ? cmd`zkd containers ls ${name}` : cmd`zkd containers ls`],
    details: { ...(isAbsent && { reason: 'not-registered' }), instance: name, container: name },
  });
}

function ambiguousError(name: string, instances: readonly Instance[]): ZkdError {
  return new ZkdError('usage', `"${name}" matches ${instances.length} instances: pass one of them as SERVICE/ID`, {
    suggestions: instances.slice(0, MAX_LISTED).map(fullNameOf),
    details: { instance: name },
  });
}
