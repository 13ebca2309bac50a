/** Reads the client sessions that are connected to the members. */
import { observe, type ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import { addressOf, membersOf } from '../observe/addresses.js';
import type { ActionContext } from '../../action-context.js';
import { parseConnections, parseDump, type ClientConnection } from '../../zookeeper/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface Client extends ClientConnection {
  readonly member: number;
}

/** Sends a four-letter word to the running members, except those in `skipped`. Returns the responses that arrive. */
export async function queryMembers(
  observed: ObservedEnsemble,
  word: string,
  { engine, probe, signal }: ActionContext,
  skipped: readonly number[] = [],
): Promise<{ readonly member: number; readonly text: string }[]> {
  const running = membersOf(observed).filter(
    ({ id }) => !skipped.includes(id) && observed.members.get(id)?.container.state === 'running',
  );
  const responses = await Promise.all(
    running.map(async (member) => {
      const address = await addressOf(engine, observed, member);
      if (!address) return [];
      const text = await probe(address, word, { timeoutMs: PROBE_TIMEOUT_MS, signal }).catch(
        ignoreError('Members may be unavailable during a fault'),
      );
      return text ? [{ member: member.id, text }] : [];
    }),
  );
  signal.throwIfAborted();
  return responses.flat();
}

export async function readClients(observed: ObservedEnsemble, context: ActionContext): Promise<Client[]> {
  const responses = await queryMembers(observed, 'cons', context);
  return responses.flatMap(({ member, text }) =>
    parseConnections(text).map((connection) => ({ ...connection, member })),
  );
}

/** Returns the paths of an ensemble's ephemeral znodes, or undefined if no member lists them. */
export async function readEphemeralPaths(name: string, context: ActionContext): Promise<string[] | undefined> {
  const responses = await queryMembers(await observe(context.engine, name), 'dump', context);
  if (responses.length === 0) return undefined;
  return [...new Set(responses.flatMap(({ text }) => [...parseDump(text).ephemerals.values()].flat()))];
}
