/** Converts the event stream of a Docker engine to zkd's types (Docker Engine API 1.41). Pure. */
import type { EngineEvent } from '../engine.js';

type Nullable<T> = T | null | undefined;

/** A line of `GET /events`. */
export interface EventMessage {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes?: Nullable<Record<string, string>> };
  readonly time: number;
  /**
   * The result of a health check. Only podman has this field; Docker appends the result to the action, as in
   * `health_status: healthy`.
   */
  readonly HealthStatus?: string;
}

/**
 * Converts a line of the event stream. The nanoseconds are read from the raw line, because `timeNano` exceeds 2^53 and
 * the JSON parser rounds it.
 */
export function toEngineEvent(message: EventMessage, line: string): EngineEvent {
  const nanoseconds = /"timeNano":\d+(\d{9})\}$/.exec(line)?.[1] ?? '000000000';
  return {
    time: `${new Date(message.time * 1000).toISOString().slice(0, 19)}.${nanoseconds}Z`,
    type: message.Type,
    action: actionOf(message),
    id: message.Actor.ID,
    attributes: message.Actor.Attributes ?? {},
  };
}

/** Returns the action of an event as Docker names it. Podman uses different names for some container events. */
function actionOf({ Type, Action, HealthStatus }: EventMessage): string {
  if (Type !== 'container') return Action;
  if (Action === 'health_status' && HealthStatus !== undefined) return `health_status: ${HealthStatus}`;
  return Action === 'remove' ? 'destroy' : Action;
}
