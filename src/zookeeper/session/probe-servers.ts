/** Probes all servers before a session is requested. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServerAddress, SessionOptions } from '../port.js';
import { resolveHost } from '../../runtime/resolve-host.js';
import { probeServer, type ServerProblem, type ServerDiagnosis } from './probe-server.js';

/**
 * How long to wait for other servers after one has answered that it serves. Otherwise the fastest server would get all
 * clients.
 */
const OTHERS_MS = 10;

/** How long to wait for the addresses of other servers once one is known. The names of lost hosts may not resolve. */
const OTHER_NAMES_MS = 500;

/** One address of a server; null if its host does not resolve. The verdict is undefined if the probe did not finish. */
export interface ProbeResult {
  readonly server: ServerAddress;
  readonly address: ServerAddress | null;
  readonly verdict: ServerDiagnosis | undefined;
}

/** Probe results of the servers that have one. */
export type Diagnoses = ReadonlyMap<ServerAddress, ServerDiagnosis>;

/**
 * Resolves every address of every server without probing it. Never rejects. A host that is not resolved when `over`
 * aborts counts as unresolvable.
 */
export async function resolveServers(servers: readonly ServerAddress[], over: AbortSignal): Promise<ProbeResult[]> {
  const late = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const ends = AbortSignal.any([over, late.signal]);
  const found = await Promise.all(
    servers.map(async (server): Promise<ProbeResult[]> => {
      const ips = await resolveUntil(server, ends);
      if (ips.length > 0) timer ??= setTimeout(() => late.abort(), OTHER_NAMES_MS);
      if (ips.length === 0)
        return [{ server, address: null, verdict: { problem: 'unresolved', words: 'does not resolve', serves: 'no' } }];
      return ips.map((host) => ({ server, address: { host, port: server.port }, verdict: undefined }));
    }),
  );
  clearTimeout(timer);
  return found.flat();
}

/**
 * Probes every address of every server in parallel, for at most `timeMs`. Ends early once a server serves. Never
 * rejects.
 */
export async function probeServers(
  { servers, tls }: Pick<SessionOptions, 'servers' | 'tls'>,
  timeMs: number,
  over: AbortSignal,
): Promise<ProbeResult[]> {
  const results = await resolveServers(servers, over);
  const verdicts = new Map<ProbeResult, ServerDiagnosis>();
  let onServing = (): void => undefined;
  const serving = new Promise<void>((resolve) => (onServing = resolve));
  const looks = results.map(async (result) => {
    if (!result.address) return;
    const verdict = await probeServer(
      { ...result.address, name: result.server.host },
      { timeoutMs: timeMs, tls, signal: over },
    );
    verdicts.set(result, verdict);
    if (verdict.serves === 'yes') onServing();
  });
  await Promise.race([Promise.all(looks), serving.then(() => sleep(OTHERS_MS))]);
  return results.map((result) => ({ ...result, verdict: verdicts.get(result) ?? result.verdict }));
}

async function resolveUntil({ host }: ServerAddress, over: AbortSignal): Promise<string[]> {
  const tooLate = new Promise<string[]>((resolve) => over.addEventListener('abort', () => resolve([]), { once: true }));
  return await Promise.race([resolveHost(host), tooLate]);
}

/** Returns the most informative result among the addresses of each server. */
export function diagnosesByServer(results: readonly ProbeResult[]): Diagnoses {
  const best: readonly ServerProblem[] = [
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
  ];
  const verdicts = new Map<ServerAddress, ServerDiagnosis>();
  for (const { server, verdict } of results) {
    if (!verdict) continue;
    const known = verdicts.get(server);
    if (!known || best.indexOf(verdict.problem) < best.indexOf(known.problem)) verdicts.set(server, verdict);
  }
  return verdicts;
}
