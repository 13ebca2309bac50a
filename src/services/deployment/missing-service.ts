/** Explains why a name that `containers rm` was given has nothing to remove. */
import { suggestServiceRemovals } from '../../cluster/index.js';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { describeMissingService, inspectContainers } from './scope.js';
import type { Scope } from '../serving/index.js';

export interface MissingService {
  readonly service: string;
  /** The first line says what is missing, and a second may name the services that exist. */
  readonly message: string;
  /** The commands that remove the service from other ensembles and roots. */
  readonly removals: readonly Suggestion[];
}

export async function explainMissingService(service: string, engine: Engine, scope: Scope): Promise<MissingService> {
  const elsewhere = await inspectContainers(service, engine);
  return {
    service,
    message: await describeMissingService(service, engine),
    removals: await suggestServiceRemovals(engine, elsewhere, { selectedRoot: scope.root }),
  };
}

/** Returns the `not-found` error for one or more missing services. `hasOthers` tells that other names were found. */
export function missingServicesError(missing: readonly MissingService[], hasOthers: boolean): ZkdError {
  const lines = missing.flatMap(({ message }) => message.split('\n'));
  // Each message lists the same existing services.
  const uniqueLines = lines.filter((line, index) => lines.lastIndexOf(line) === index);
  const outcome = hasOthers ? ['Nothing was removed'] : [];
  const services = missing.map(({ service }) => service);
  return new ZkdError('not-found', [...uniqueLines, ...outcome].join('\n'), {
    suggestions: [cmd`docker ps --all --filter label=zkd.service`, ...missing.flatMap(({ removals }) => removals)],
    details: { service: services[0], services },
  });
}
