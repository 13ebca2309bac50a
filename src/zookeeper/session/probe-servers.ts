/** Probes all servers before a session is requested. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServerAddress, SessionOptions } from '../port.js';
import { resolveHost } from '../../runtime/resolve-host.js';
import type { SocketAddress } from '../server-socket.js';
import { probeServer, type ServerProblem, type ServerDiagnosis } from './probe-server.js';

/**
 * How long to wait for other servers after one has reported that it serves requests. Without this wait, the fastest
 * server would get all clients.
 */
const OTHER_SERVERS_WAIT_MS = 10;

/** How long to wait for other host names to resolve after the first one has. Lookups of failed hosts may hang. */
const OTHER_NAMES_WAIT_MS = 500;

/** One address of a server. `address` is null if the host does not resolve; an unfinished probe has no diagnosis. */
export interface ProbeResult {
  readonly server: ServerAddress;
  readonly address: SocketAddress | null;
  readonly diagnosis: ServerDiagnosis | undefined;
}

/** The diagnosis of each server that has one. */
export type Diagnoses = ReadonlyMap<ServerAddress, ServerDiagnosis>;

const UNRESOLVED: ServerDiagnosis = { problem: 'unresolved', description: 'does not resolve', serves: 'no' };

/**
 * Resolves every address of every server without probing it. Never rejects. A host that is not resolved when `signal`
 * aborts counts as unresolvable. With a tunnel, the names are left to its far end.
 */
export async function resolveServers(
  { servers, tunnel }: Pick<SessionOptions, 'servers' | 'tunnel'>,
  signal: AbortSignal,
): Promise<ProbeResult[]> {
  if (tunnel) return servers.map((server) => ({ server, address: { ...server, tunnel }, diagnosis: undefined }));
  const cutoff = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const stopSignal = AbortSignal.any([signal, cutoff.signal]);
  const found = await Promise.all(
    servers.map(async (server): Promise<ProbeResult[]> => {
      const ips = await resolveUntil(server, stopSignal);
      if (ips.length === 0) return [{ server, address: null, diagnosis: UNRESOLVED }];
      timer ??= setTimeout(() => cutoff.abort(), OTHER_NAMES_WAIT_MS);
      return ips.map((host) => ({ server, address: { host, port: server.port }, diagnosis: undefined }));
    }),
  );
  clearTimeout(timer);
  return found.flat();
}

/**
 * Probes every address of every server in parallel, for at most `timeMs`. Returns early once one server is found to
 * serve requests. Never rejects.
 */
export async function probeServers(
  options: Pick<SessionOptions, 'servers' | 'tls' | 'tunnel' | 'origin'>,
  timeMs: number,
  signal: AbortSignal,
): Promise<ProbeResult[]> {
  const results = await resolveServers(options, signal);
  const diagnoses = new Map<ProbeResult, ServerDiagnosis>();
  const serving: PromiseWithResolvers<void> = Promise.withResolvers();
  const probes = results.map(async (result) => {
    if (!result.address) return;
    const diagnosis = await probeServer(
      { ...result.address, name: result.server.host },
      { timeoutMs: timeMs, tls: options.tls, flagPrefix: options.origin?.flagPrefix, signal },
    );
    diagnoses.set(result, diagnosis);
    if (diagnosis.serves === 'yes') serving.resolve();
  });
  await Promise.race([Promise.all(probes), serving.promise.then(() => sleep(OTHER_SERVERS_WAIT_MS))]);
  return results.map((result) => ({ ...result, diagnosis: diagnoses.get(result) ?? result.diagnosis }));
}

async function resolveUntil({ host }: ServerAddress, signal: AbortSignal): Promise<string[]> {
  const aborted = new Promise<string[]>((resolve) =>
    signal.addEventListener('abort', () => resolve([]), { once: true }),
  );
  return await Promise.race([resolveHost(host), aborted]);
}

/** Returns the most informative result among the addresses of each server. */
export function diagnosesByServer(results: readonly ProbeResult[]): Diagnoses {
  const priority: readonly ServerProblem[] = [
    'no-session',
    'no-quorum',
    'tls-only',
    'no-tls',
    'tls-failed',
    'foreign',
    'silent',
    'hangs-up',
    'refused',
    'unresolved',
    'tunnel-failed',
  ];
  const diagnoses = new Map<ServerAddress, ServerDiagnosis>();
  for (const { server, diagnosis } of results) {
    if (!diagnosis) continue;
    const known = diagnoses.get(server);
    if (!known || priority.indexOf(diagnosis.problem) < priority.indexOf(known.problem))
      diagnoses.set(server, diagnosis);
  }
  return diagnoses;
}
