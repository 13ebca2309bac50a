/** Explains why a name that `containers rm` was given has nothing to remove. */
import { hasOwnLabel, memberClusterOf, suggestServiceRemovals } from '../../cluster/index.js';
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { labelledService, RUN_LABEL, withNeighbours } from '../registry/index.js';
import { describeExternal, describeOtherScope, isRemovable } from './removal-scope.js';
import { describeMissingService, inspectContainers } from './scope.js';
import type { Scope } from '../serving/index.js';

export interface MissingService {
  readonly service: string;
  /** The first line says what is missing, and a second may name the services that exist. */
  readonly message: string;
  /** Whose container has this name, if one has. Users of `docker rm` pass such names. */
  readonly containerHint: Suggestion | undefined;
  /** The commands that remove the service from other ensembles and roots. */
  readonly removals: readonly Suggestion[];
}

export async function explainMissingService(service: string, engine: Engine, scope: Scope): Promise<MissingService> {
  const elsewhere = await inspectContainers(service, engine);
  return {
    service,
    message: await describeMissingService(service, engine),
    containerHint: await explainContainerName(service, engine, scope),
    removals: await suggestServiceRemovals(engine, elsewhere, { selectedRoot: scope.root }),
  };
}

async function explainContainerName(name: string, engine: Engine, scope: Scope): Promise<Suggestion | undefined> {
  const listed = (await engine.listContainers({})).find((container) => container.name === name);
  const container = listed && (await engine.findContainer(listed.id));
  if (!container) return undefined;
  const service = labelledService(container.labels);
  // The containers of the service itself have been reported as skipped.
  if (service === name) return undefined;
  const cluster = memberClusterOf(container.labels);
  if (cluster !== undefined) return `"${name}" is a container that belongs to ensemble "${cluster}"`;
  if (service === undefined) return `"${name}" is a container without a service: ${describeExternal(container)}`;
  const finding = `"${name}" is a container of service "${service}"`;
  const obstacle = await findObstacle(container, engine, scope);
  if (obstacle !== undefined) return `${finding}, but ${obstacle}`;
  return advice`${finding}. To remove the whole service: ${cmd`zkd containers rm ${service}`}`;
}

/** Returns why the removal of its service in this scope would leave the container alone. */
async function findObstacle(container: ContainerDetails, engine: Engine, selected: Scope): Promise<string | undefined> {
  const isCreatedByRun = RUN_LABEL in container.labels && (await hasOwnLabel(engine, container, RUN_LABEL));
  if (!isCreatedByRun) return describeExternal(container);
  const scope = await withNeighbours(selected, engine, [container]);
  return isRemovable(container, scope) ? undefined : describeOtherScope(container, scope);
}

/** Returns the `not-found` error for one or more missing services. `hasOthers` tells that other names were found. */
export function missingServicesError(missing: readonly MissingService[], hasOthers: boolean): ZkdError {
  const lines = missing.flatMap(({ message }) => message.split('\n'));
  // Each message lists the same existing services.
  const uniqueLines = lines.filter((line, index) => lines.lastIndexOf(line) === index);
  const outcome = hasOthers ? ['Nothing was removed'] : [];
  const hints = missing.flatMap(({ containerHint }) => containerHint ?? []);
  const search = hints.length < missing.length ? [cmd`docker ps --all --filter label=zkd.service`] : [];
  const services = missing.map(({ service }) => service);
  return new ZkdError('not-found', [...uniqueLines, ...outcome].join('\n'), {
    suggestions: [...hints, ...search, ...missing.flatMap(({ removals }) => removals)],
    details: { service: services[0], services },
  });
}
