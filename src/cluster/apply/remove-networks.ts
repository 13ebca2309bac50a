/** Removes the networks of an ensemble, and finds other containers that use them. */
import { COMPOSE_LABEL, type ContainerSummary, type Engine } from '../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { step } from '../../runtime/step-observer.js';
import type { ActionContext } from '../../action-context.js';

export interface ExternalContainer {
  readonly name: string;
  readonly id: string;
  readonly network: string;
}

/** Finds the running containers on the ensemble's own network that are not its members. */
export async function findExternalContainers(engine: Engine, observed: ObservedEnsemble): Promise<ExternalContainer[]> {
  const memberContainerIds = new Set([...observed.members.values()].map(({ container }) => container.id));
  const attached = await Promise.all(
    observed.networks.map(async ({ id: network }) =>
      (await engine.listAttachments(network)).map((attachment) => ({ ...attachment, network })),
    ),
  );
  return attached
    .flat()
    .filter(({ containerId }) => !memberContainerIds.has(containerId))
    .map(({ containerName, containerId, network }) => ({ name: containerName, id: containerId, network }));
}

/**
 * Creates the error for other containers on the ensemble's network, with suggestions to remove or keep them. `services`
 * are the containers that zkd has created for the ensemble.
 */
export async function networkInUseError(
  engine: Engine,
  { name, volumes }: { readonly name: string; readonly volumes: boolean },
  conflicts: readonly ExternalContainer[],
  services: readonly ContainerSummary[],
): Promise<ZkdError> {
  const names = conflicts.map((other) => other.name);
  const foreign = conflicts.filter(({ id }) => !services.some((service) => service.id === id));
  const all = await engine
    .listContainers({})
    .catch(ignoreError('The list only improves the suggestions', { fallback: [] }));
  const attached = all.filter(({ id }) => foreign.some((other) => other.id === id));
  const composeConflicts = attached.filter(({ labels }) => COMPOSE_LABEL.project in labels);
  const projects = new Set(composeConflicts.map(({ labels }) => labels[COMPOSE_LABEL.project] ?? ''));
  const others = foreign.filter(({ id }) => !composeConflicts.some((container) => container.id === id));
  // Compose cannot start a stopped container again once its network has been removed.
  const suggestions: Suggestion[] = Array.from(projects, (project) => cmd`docker compose -p ${project} down`);
  if (others.length > 0) suggestions.push(cmd`docker stop ${others.map((other) => other.name)}`);
  if (foreign.length < conflicts.length) {
    const removal = cmd`zkd cluster down ${name} --services ${volumes ? ['--volumes'] : []}`;
    suggestions.push(
      advice`To remove the ensemble's services and balancers too: ${removal}`,
      advice`To keep them, stop them first: ${cmd`zkd cluster stop ${name} --services`}`,
    );
  }
  if (projects.size > 0)
    suggestions.push(advice`To stop the ensemble and keep its network: ${cmd`zkd cluster stop ${name}`}`);
  suggestions.push('Or add --force to disconnect the containers without stopping them');
  return new ZkdError('refused', `Other containers use the network of ensemble "${name}": ${names.join(', ')}`, {
    suggestions,
    details: { containers: names, override: '--force' },
  });
}

export interface NetworkOutcome {
  readonly removed: number;
  /** Networks that could not be removed, with the reason. */
  readonly failed: readonly string[];
}

export const NO_NETWORKS: NetworkOutcome = { removed: 0, failed: [] };

const ignoreRemoval = ignoreError('A container that was removed meanwhile has left the network', {
  only: (error) => hasReason(error, 'no-such-container'),
});

/** Disconnects external containers and removes the networks. A failure of one does not stop the others. */
export async function removeNetworks(
  observed: ObservedEnsemble,
  conflicts: readonly ExternalContainer[],
  { engine, observer }: Pick<ActionContext, 'engine' | 'observer'>,
): Promise<NetworkOutcome> {
  const outcomes = await Promise.all(
    observed.networks.map(async ({ id, name }): Promise<string | null> => {
      const remove = async (): Promise<void> => {
        const attached = conflicts.filter(({ network }) => network === id);
        await Promise.all(attached.map((container) => engine.disconnectNetwork(id, container.id).catch(ignoreRemoval)));
        await engine.removeNetwork(id);
      };
      try {
        await step({ observer }, `remove network ${name}`, remove, { errorNote: messageOf });
        return null;
      } catch (error) {
        return `network ${name}: ${messageOf(error)}`;
      }
    }),
  );
  const failed = outcomes.filter((failure) => failure !== null);
  return { removed: outcomes.length - failed.length, failed };
}
