/** Finds out why a new replica cannot run beside the old one. Pure. */
import { isUp, type ContainerDetails } from '../../../engine/index.js';
import { SERVICE_LABEL } from '../../registry/index.js';
import type { ProjectService } from '../project/index.js';
import { numberOf, type ServiceState } from './state.js';

/** Returns a clause about the service, or undefined if nothing in its definition requires an interruption. */
export function findInterruptionCause(
  service: ProjectService,
  { containers, outdated }: Pick<ServiceState, 'containers' | 'outdated'>,
): string | undefined {
  if (service.containerName !== undefined) return 'it has a container_name';
  if (service.hasFixedPort) return 'it has a fixed port or address';
  // Surplus replicas keep their ports until the others have been replaced.
  if (service.portCapacity <= Math.max(service.replicas, outdated.filter(isUp).length))
    return 'its range of ports has no room for another replica';
  if (SERVICE_LABEL.id in service.labels) return `it has a fixed ${SERVICE_LABEL.id}`;
  if (containers.some(sharesNetwork)) return 'it has no network of its own';
  const source = findExclusiveSource(service, containers);
  return source === undefined ? undefined : `it is the only writer of ${source}`;
}

const sharesNetwork = ({ networkMode }: ContainerDetails): boolean =>
  networkMode === 'host' || networkMode.startsWith('container:');

/** Several replicas on one volume, in the file or on the engine, show that the program can share its files. */
function findExclusiveSource(
  { replicas, mounts }: ProjectService,
  containers: readonly ContainerDetails[],
): string | undefined {
  if (replicas > 1) return undefined;
  const started = containers.filter(({ state }) => state !== 'created');
  const countUsers = (source: string): number => {
    const users = started.filter(({ volumes, mountSources }) =>
      [...Object.values(volumes), ...Object.values(mountSources ?? {})].includes(source),
    );
    return new Set(users.map(numberOf)).size;
  };
  const writable = mounts.flatMap(({ source, isReadOnly }) => (isReadOnly ? [] : (source ?? [])));
  return writable.find((source) => countUsers(source) === 1);
}
