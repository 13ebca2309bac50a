/** Copies the additional networks and the files of an old container to a new one. A container spec cannot hold them. */
import { copyDeliveredFiles } from '../configuration/index.js';
import {
  explicitAliases,
  type ContainerDetails,
  type ContainerSpec,
  type ContainerSummary,
} from '../../engine/index.js';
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

/** Returns a warning for each fixed address and anonymous volume that the new container does not get. */
export function describeLosses(old: ContainerSummary, spec: ContainerSpec): string[] {
  const addresses = old.networks.flatMap(({ name, fixedAddress }) =>
    fixedAddress === undefined ? [] : [`${old.name} loses its fixed address ${fixedAddress} on network ${name}`],
  );
  const namedMounts = (spec.mounts ?? []).filter(({ volume, hostPath }) => (volume ?? hostPath) !== undefined);
  const volumes = Object.entries(old.volumes)
    .filter(
      ([target, volume]) => /^[0-9a-f]{64}$/.test(volume) && namedMounts.every((mount) => mount.target !== target),
    )
    .map(([target, volume]) => `${old.name} loses its files in ${target}: they stay in the anonymous volume ${volume}`);
  return [...addresses, ...volumes];
}
