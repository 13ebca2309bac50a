/** Implements `fault expire`: the members stop responding to clients until their sessions expire, as in an outage. */
import { isIPv4 } from 'node:net';
import { ZkdError } from '../../errors.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { hostOf } from '../../servers/sessions/index.js';
import { endPartitions } from '../apply/partition.js';
import { activePartition, observeForFault, type LocalEnsemble } from '../observe/faults.js';
import {
  addressesOf,
  activeFaultError,
  partitionMembers,
  requirePerl,
  partitionRollback,
  activeMembers,
  timestampAfter,
} from './partition.js';
import { queryMembers, readClients, type Client } from './clients.js';
import type { FaultResult } from './inject-fault.js';
import { chooseTargets, type FaultContext } from './targets.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { runThenCleanUp } from '../../runtime/rollback.js';
import { parseDump } from '../../zookeeper/index.js';
import { step } from '../../runtime/step-observer.js';
import { waitUntil } from '../../runtime/async/retry-until.js';
import { pluralize } from '../../runtime/text/plural.js';
import { parseExpiredSession } from '../../servers/server-log/index.js';

interface ExpireRequest {
  readonly name: string;
  /** If set, only the sessions of this container expire. */
  readonly container?: string;
}

export async function expireSessions({ name, container }: ExpireRequest, context: FaultContext): Promise<FaultResult> {
  const { engine, signal } = context;
  const before = await observeForFault(engine, name);
  const earlier = activePartition(before);
  if (earlier?.kind === 'isolate') throw activeFaultError(before, earlier);
  await requirePerl(engine, before);
  const observed = { ...before, partitionContainers: [] };
  // Only a leader expires sessions, so this throws if there is none.
  await chooseTargets(observed, 'leader', context);
  const [clients, nowMs] = await Promise.all([chooseClients(observed, container, context), engine.readClock()]);
  const sessions = clients.map(({ session }) => session);
  const { tickTimeMs } = observed.record.settings;
  // A client's packets still arrive until it gives up its connection, which may take one more session timeout.
  const longestSessionMs = Math.max(...clients.map((client) => client.timeoutMs ?? 20 * tickTimeMs));
  const timeoutMs = 2 * longestSessionMs + 4 * tickTimeMs;
  const members = activeMembers(observed).map(({ id }) => id);
  const clientHosts = [...new Set(clients.map((client) => hostOf(client.address)))];
  const stepName = `cut off the clients until their sessions have expired, for at most ${formatDurationMs(timeoutMs)}`;
  await step(context, stepName, async () => {
    await endPartitions(engine, before.partitionContainers);
    const partition = { kind: 'expire', target: container ?? '', members, until: timestampAfter(timeoutMs) } as const;
    const started = await partitionMembers(engine, observed, partition, () => clientHosts);
    const haveExpired = () => areExpiriesLogged(observed, sessions, Math.floor(nowMs / 1000), context);
    await runThenCleanUp(
      () => waitUntil(haveExpired, { timeoutMs, intervalMs: 250, signal }),
      partitionRollback(engine, name, started),
    );
    await verifySessionsEnded(observed, sessions, context);
  });
  return { cluster: name, fault: 'expire', members, sessions, until: null };
}

async function chooseClients(
  observed: LocalEnsemble,
  name: string | undefined,
  context: FaultContext,
): Promise<Client[]> {
  const container = name === undefined ? undefined : await context.engine.findContainer(name);
  if (name !== undefined && !container)
    throw new ZkdError('not-found', `Container "${name}" does not exist`, {
      details: { container: name, reason: 'no-such-container' },
    });
  const memberAddresses = ['127.0.0.1', ...activeMembers(observed).flatMap(addressesOf)];
  const isSelected = (host: string): boolean =>
    isIPv4(host) && !memberAddresses.includes(host) && (!container || addressesOf({ container }).includes(host));
  const clients = (await readClients(observed, context)).filter(
    ({ address, session }) => isSelected(hostOf(address)) && !context.ownSessions?.has(session),
  );
  if (clients.length > 0) return clients;
  const problem = container
    ? `no session from an address of container "${name}". Clients of published ports share one address, and expire together without --container`
    : 'no session that could expire';
  throw new ZkdError('not-found', `The members of ensemble "${observed.name}" have ${problem}`, {
    suggestions: [cmd`zkd session ls --cluster ${observed.name}`],
    details: { cluster: observed.name, reason: 'no-session' },
  });
}

/**
 * Returns whether the members have logged the expiry of all sessions. zkd reads the logs instead of querying the
 * members, because the fault may also cut zkd off from their ports.
 */
async function areExpiriesLogged(
  observed: LocalEnsemble,
  sessions: readonly string[],
  since: number,
  { engine, signal }: FaultContext,
): Promise<boolean> {
  const pending = new Set(sessions);
  await Promise.all(
    activeMembers(observed).map(async ({ container }) => {
      for await (const { line } of engine.logs(container.id, { since, signal }))
        pending.delete(parseExpiredSession(line) ?? '');
    }),
  );
  return pending.size === 0;
}

async function verifySessionsEnded(
  observed: LocalEnsemble,
  sessions: readonly string[],
  context: FaultContext,
): Promise<void> {
  let problem = '';
  const haveEnded = async (): Promise<boolean> => {
    const responses = await queryMembers(observed, 'dump', context);
    const dumps = responses.map(({ text }) => parseDump(text));
    if (dumps.length === 0) {
      problem = 'No member reports whether the sessions have expired';
      return false;
    }
    const alive = sessions.filter((session) => dumps.some(({ timeouts }) => timeouts.has(session)));
    problem = `${pluralize(alive.length, 'Session')} ${alive.join(', ')} did not expire`;
    return alive.length === 0;
  };
  if (await waitUntil(haveEnded, { timeoutMs: 3000, intervalMs: 100, signal: context.signal })) return;
  throw new ZkdError('timeout', `${problem}. The clients are no longer cut off`, {
    details: { cluster: observed.name },
  });
}
