/** Copies the additional networks and the files of an old container to a new one. A container spec cannot hold them. */
import { copyDeliveredFiles } from '../configuration/index.js';
import {
  explicitAliases,
  isAnonymousVolume,
  type ContainerDetails,
  type ContainerSpec,
  type ContainerSummary,
} from '../../engine/index.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { SERVICE_LABEL } from '../registry/index.js';
import { copyUser } from './ensemble-access.js';
import { copyHistory } from './history.js';
import type { DeploymentContext, Instance } from './instance.js';

export async function copyNetworksAndFiles(
  { container: old, view }: Instance,
  next: ContainerDetails,
  spec: ContainerSpec,
  context: DeploymentContext,
): Promise<void> {
  const { engine } = context;
  const primaryNetworks = [spec.network, old.labels[SERVICE_LABEL.network]];
  for (const { name } of old.networks)
    if (!primaryNetworks.includes(name)) await engine.connectNetwork(name, next.id, explicitAliases(old, name));
  await copyUser(old.id, next.id, spec, context);
  await copyHistory(engine, old.id, next.id);
  await copyDeliveredFiles(context, view.engine, old, next);
}

/** Returns a warning for each fixed address, which the new container does not get. */
export function describeLostAddresses(old: ContainerSummary): string[] {
  return old.networks.flatMap(({ name, fixedAddress }) =>
    fixedAddress === undefined ? [] : [`${old.name} loses its fixed address ${fixedAddress} on network ${name}`],
  );
}

/** An anonymous volume that the new container does not get. */
export interface LeftVolume {
  readonly target: string;
  readonly volume: string;
  /** Whether the new container has a named volume or a folder of the host in its place. */
  readonly isReplaced: boolean;
}

export function findLeftVolumes(old: ContainerSummary, spec: ContainerSpec): LeftVolume[] {
  const namedMounts = (spec.mounts ?? []).filter(({ volume, hostPath }) => (volume ?? hostPath) !== undefined);
  return Object.entries(old.volumes)
    .map(([target, volume]) => ({ target, volume, isReplaced: namedMounts.some((mount) => mount.target === target) }))
    .filter(({ volume }) => isAnonymousVolume(volume))
    .filter(({ volume }) => namedMounts.every((mount) => mount.volume !== volume));
}

/** Returns one warning for all of these volumes. It is the same for any order, so that `warnOnce` recognizes it. */
export function describeLeftVolumes(service: string, left: readonly LeftVolume[]): Suggestion {
  const targets = [...new Set(left.map(({ target }) => target))].sort();
  const prefixes = left.map(({ volume }) => volume.slice(0, 12)).sort();
  const loss = `The new containers of ${service} do not get the files in ${targets.join(', ')}, which stay in anonymous volumes (${prefixes.join(', ')})`;
  const unnamed = targets.filter((target) => left.some((volume) => volume.target === target && !volume.isReplaced));
  if (unnamed.length === 0) return `${loss}. zkd does not copy them into the new volumes`;
  const flags = unnamed.flatMap((target) => ['--volume', `${suggestVolumeName(service, target)}:${target}`]);
  return advice`${loss}. To keep such files in later rollouts, pass ${cmd`${flags}`}. A new volume does not have the old files, and all replicas share it`;
}

const suggestVolumeName = (service: string, target: string): string =>
  `${service}${target}`.replaceAll(/[^\w.-]+/g, '-').replace(/^[_.-]+/, '');
