/** Turns the engine's events for the members into lines that are shown together with their logs. */
import type { Engine, EngineEvent } from '../../engine/index.js';
import { toLogTime } from '../../runtime/text/log-time.js';
import { readPartition } from '../model/fault.js';
import { containerName, partitionContainerName, LABEL } from '../model/names.js';

export interface EngineLine {
  readonly time: string;
  readonly member: number;
  /** `fault` means that a member was stopped, paused or cut off, whether by zkd or by something else. */
  readonly kind: 'fault' | 'container';
  readonly text: string;
}

const SIGNAL_TEXTS: Readonly<Record<string, string>> = { 9: 'killed', 15: 'asked to stop' };

/**
 * Yields the events of an ensemble. Without `until`, it continues until `signal` aborts. Engines keep only recent
 * events.
 */
export async function* readEngineLines(
  engine: Engine,
  name: string,
  options: { readonly since: string | undefined; readonly until?: string; readonly signal: AbortSignal },
): AsyncGenerator<EngineLine, void, undefined> {
  const since = options.since ?? new Date(1000).toISOString();
  for await (const event of engine.events({ ...options, since, labels: { [LABEL.cluster]: name } })) {
    const description =
      event.type === 'container' ? (describePartitionEvent(event, name) ?? describeMemberEvent(event)) : undefined;
    if (description) yield { time: event.time, ...description };
  }
}

/** Returns the engine's current time, in the format of its log timestamps. */
export const readEngineTime = async (engine: Engine): Promise<string> => toLogTime(await engine.readClock());

type EventDescription = Omit<EngineLine, 'time'> | undefined;

function describePartitionEvent({ action, attributes }: EngineEvent, name: string): EventDescription {
  const partition = readPartition(attributes);
  const member = partition?.members.find(
    (id) => attributes['name'] === partitionContainerName(containerName(name, id)),
  );
  if (member === undefined) return undefined;
  const text = partition?.kind === 'isolate' ? 'isolated' : 'cut off from clients';
  if (action === 'start') return { member, kind: 'fault', text };
  const hasHealed = action === 'die' && attributes['exitCode'] === '0';
  return hasHealed ? { member, kind: 'container', text: `no longer ${text}` } : undefined;
}

function describeMemberEvent({ action, attributes }: EngineEvent): EventDescription {
  const member = Number(attributes[LABEL.member]);
  const fault = { kill: SIGNAL_TEXTS[attributes['signal'] ?? ''], pause: 'paused', oom: 'out of memory' }[action];
  const change = { start: 'started', unpause: 'no longer paused', die: 'exited' }[action];
  const text = fault ?? change;
  return member && text ? { member, kind: fault ? 'fault' : 'container', text } : undefined;
}
