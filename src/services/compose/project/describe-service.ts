/** Describes a service of compose's model in zkd's terms. Pure. */
import type { ExecOptions } from '../../../engine/index.js';
import { namedServices } from '../../registry/index.js';
import { parseGoDuration } from './go-duration.js';
import { hashSharingService, listSharedServices } from './hashes.js';
import type { HookModel, Model, MountModel, ServiceModel } from './model.js';
import type { Dependency, ProjectService, ServiceMount, Sharing } from './project.js';
import type { ServiceExtension } from './read-extensions.js';

export function describeService(
  name: string,
  service: ServiceModel,
  model: Model,
): Omit<ProjectService, keyof ServiceExtension | 'hash'> {
  const image = service.image ?? `${model.name}-${name}`;
  const labels = service.labels ?? {};
  const variables = Object.entries(service.environment ?? {}).map(([key, value]) => [key, value ?? ''] as const);
  return {
    name,
    image,
    isBuilt: service.build !== undefined,
    hasImageName: service.image !== undefined,
    pullPolicy: service.pull_policy,
    hasHealthCheck: hasHealthCheck(service),
    hasRestartPolicy: (service.restart ?? 'no') !== 'no',
    replicas: service.scale ?? service.deploy?.replicas ?? 1,
    dependencies: listDependencies(service),
    labels,
    registeredNames: namedServices({ image, labels, env: Object.fromEntries(variables), exposedPorts: [] }),
    containerName: service.container_name,
    hasFixedPort: hasFixedPort(service),
    portCapacity: countPortCapacity(service),
    mounts: (service.volumes ?? []).map((mount) => describeMount(mount, model)),
    networks: Object.keys(service.networks ?? {}).map((key) => model.networks?.[key]?.name ?? key),
    hostNames: listHostNames(name, service, model),
    hasStartHooks: (service.post_start ?? []).length > 0,
    stopHooks: (service.pre_stop ?? []).map(describeHook),
    stopTimeoutMs: service.stop_grace_period === undefined ? undefined : parseGoDuration(service.stop_grace_period),
  };
}

/** `earlier` has the services that this one depends on. */
export function describeSharing(service: ServiceModel, earlier: readonly ProjectService[]): Sharing | undefined {
  const names = listSharedServices(service);
  if (names.length === 0 && service.volumes_from === undefined) return undefined;
  return {
    services: earlier.filter(({ name }) => names.includes(name)),
    hashWith: (containerIds) => hashSharingService(service, containerIds),
  };
}

/** Lists the services of a model, each after those that it depends on. */
export function sortServices({ services = {} }: Model): [string, ServiceModel][] {
  const visited = new Set<string>();
  const sorted: [string, ServiceModel][] = [];
  const visit = (name: string): void => {
    const service = services[name];
    if (service === undefined || visited.has(name)) return;
    visited.add(name);
    for (const dependency of Object.keys(service.depends_on ?? {})) visit(dependency);
    sorted.push([name, service]);
  };
  for (const name of Object.keys(services)) visit(name);
  return sorted;
}

function listHostNames(name: string, service: ServiceModel, model: Model): Map<string, string[]> {
  const everywhere = [name, service.container_name, service.hostname].filter((each) => each !== undefined);
  const entries = Object.entries(service.networks ?? {}).map(([key, attachment]): [string, string[]] => [
    model.networks?.[key]?.name ?? key,
    [...everywhere, ...(attachment?.aliases ?? [])],
  ]);
  return new Map(entries);
}

function listDependencies({ depends_on: dependencies = {} }: ServiceModel): Dependency[] {
  return Object.entries(dependencies).map(([service, { condition, required, restart }]) => ({
    service,
    condition,
    isRequired: required !== false,
    restarts: restart === true,
  }));
}

/** For a range of ports, the engine chooses a free one. A service on the host's network binds its ports itself. */
function hasFixedPort({ ports = [], networks = {}, network_mode: mode }: ServiceModel): boolean {
  const isPublished = ports.some(({ published = '' }) => /^[1-9]\d*$/.test(String(published)));
  const hasAddress = Object.values(networks).some((network) => network?.ipv4_address ?? network?.ipv6_address);
  return isPublished || hasAddress || mode === 'host';
}

/** A container takes one port of a range for each mapping to that range. */
function countPortCapacity({ ports = [] }: ServiceModel): number {
  const byRange = Map.groupBy(ports, ({ host_ip: host, protocol, published }) => [host, protocol, published].join());
  const capacities = Array.from(byRange.values(), (mappings) => {
    const [first, last] = String(mappings[0]?.published).split('-').map(Number);
    return first === undefined || last === undefined ? Infinity : Math.floor((last - first + 1) / mappings.length);
  });
  return Math.min(...capacities);
}

function hasHealthCheck({ healthcheck: { test = [], disable } = {} }: ServiceModel): boolean | undefined {
  if (disable === true) return false;
  return test.length === 0 ? undefined : test[0] !== 'NONE';
}

function describeMount(
  { type, source, target, read_only: isReadOnly = false }: MountModel,
  model: Model,
): ServiceMount {
  const volume = type === 'volume' && source !== undefined ? model.volumes?.[source] : undefined;
  return { type, source: volume?.name ?? source, target, isReadOnly };
}

function describeHook({ command = [], user, privileged, working_dir: folder, environment }: HookModel): ExecOptions {
  const variables = Object.entries(environment ?? {}).flatMap(([key, value]) =>
    value === null ? [] : [[key, value] as const],
  );
  return { command, user, isPrivileged: privileged, workingDirectory: folder, env: Object.fromEntries(variables) };
}
