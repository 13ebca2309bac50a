/** The ways in which zkd itself creates and starts a container. */
import { withLabelledVolumes } from '../../cluster/index.js';
import { explicitAliases, type ContainerSpec } from '../../engine/index.js';
import { SERVICE_LABEL } from '../registry/index.js';
import type { Launcher } from './create-replica.js';
import type { NeighbourContext } from './neighbours.js';
import { createWithProxies } from './run/proxies.js';
import { chooseAliases } from './service-name.js';

interface LaunchContext extends NeighbourContext {
  readonly observer: { warn(text: string): void };
}

/** Returns the launcher of a container with this specification, to which only proxies and volume labels are added. */
export function launcherOf(spec: ContainerSpec, { engine, observer }: LaunchContext): Launcher {
  const create: Launcher['create'] = async () => {
    const id = await createWithProxies(engine, withLabelledVolumes(spec), observer);
    return { id, name: spec.name };
  };
  return { create, start: (id) => engine.startContainer(id) };
}

/**
 * Returns the launcher of a rollout's container. It gets the name of its service if that is free, and joins the
 * additional networks of an existing replica.
 */
export function rolloutLauncherOf(spec: ContainerSpec, templateId: string, context: LaunchContext): Launcher {
  const { engine } = context;
  const create: Launcher['create'] = async () => {
    const { aliases } = await chooseAliases(spec, spec.networkAliases ?? [], context);
    return launcherOf(withAliases(spec, aliases), context).create();
  };
  const connect = async (id: string): Promise<void> => {
    const template = await engine.findContainer(templateId);
    if (!template) return;
    const primaryNetworks = [spec.network, template.labels[SERVICE_LABEL.network]];
    for (const { name } of template.networks)
      if (!primaryNetworks.includes(name)) await engine.connectNetwork(name, id, explicitAliases(template, name));
  };
  return { ...launcherOf(spec, context), create, connect };
}

function withAliases(spec: ContainerSpec, aliases: readonly string[]): ContainerSpec {
  const { networkAliases: _, ...rest } = spec;
  return aliases.length === 0 ? rest : { ...rest, networkAliases: aliases };
}
