/** Compares two views of the registry and returns the events between them. Pure. */
import type { Registration } from './join-containers.js';

export interface RegistryEvent {
  /** The kind of event. `changed` means that the record has changed, or that the instance became usable or unusable. */
  readonly type: 'up' | 'down' | 'changed';
  /** The current registration, or the last known one if it is gone. */
  readonly registration: Registration;
}

/**
 * Returns the events between two views, matching records by path. A change of a container's state or health causes no
 * event, unless the instance becomes usable or unusable.
 */
export function registryEvents(before: readonly Registration[], after: readonly Registration[]): RegistryEvent[] {
  const known = new Map(before.map((registration) => [registration.path, registration]));
  const events: RegistryEvent[] = [];
  for (const registration of after) {
    const old = known.get(registration.path);
    known.delete(registration.path);
    if (!old) events.push({ type: 'up', registration });
    else if (fingerprint(old) !== fingerprint(registration)) events.push({ type: 'changed', registration });
  }
  const removed = [...known.values()].map((registration): RegistryEvent => ({ type: 'down', registration }));
  return [...removed, ...events];
}

const fingerprint = ({ container, ...registration }: Registration): string =>
  JSON.stringify({ ...registration, container: container?.name });
