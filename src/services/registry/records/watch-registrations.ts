/** Reports changes of registered containers as they happen. */
import type { WatchContext } from '../../../znodes/index.js';
import { followRegistry } from './follow-registry.js';
import { joinContainers, type EngineView, type Registration } from './join-containers.js';
import type { RegistryQuery } from './list-registrations.js';
import { registryEvents, type RegistryEvent } from './registry-events.js';

export interface RegistrationEvent extends RegistryEvent {
  /** When the change was seen: ISO 8601, UTC. */
  readonly time: string;
}

export interface RegistrationsContext extends WatchContext {
  /** Returns the containers that an engine reports, or undefined if no engine responds. Called at each change. */
  readonly view: () => Promise<EngineView | undefined>;
  /** Called with the registrations that exist at the start. */
  readonly onRegistered?: (registrations: readonly Registration[]) => void;
}

/**
 * Yields changes from now on. Never ends; rejects as `followRegistry` does. Does not report an instance that appears
 * and disappears between two views.
 */
export async function* watchRegistrations(
  query: RegistryQuery,
  { view, onRegistered, ...context }: RegistrationsContext,
): AsyncGenerator<RegistrationEvent, void, undefined> {
  let before: readonly Registration[] | undefined;
  for await (const { instances } of followRegistry(query, context)) {
    const after = joinContainers(instances, await view());
    const time = new Date().toISOString();
    if (before) for (const event of registryEvents(before, after)) yield { ...event, time };
    else onRegistered?.(after);
    before = after;
  }
}
