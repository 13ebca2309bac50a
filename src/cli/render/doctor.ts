/** Formats the doctor's findings: for people, and for Prometheus. */
import { STATUSES, type CheckResult, type ServerFacts } from '../../doctor/index.js';
import type { Style } from '../terminal/style.js';

const LOOKS = { fail: 'bad', warn: 'warning', unknown: 'faint', pass: 'good' } as const;
const WORDS = { fail: 'failed', warn: 'with a warning', unknown: 'not checked', pass: 'passed' };

/** The worst comes last, next to the prompt. What would allow further checks is said once. */
export function renderChecks(checks: readonly CheckResult<string>[], style: Style): string[] {
  const width = Math.max(...checks.map(({ id }) => id.length));
  const cureLine = (text: string): string => `${' '.repeat(width + 11)}${style.faint(`→ ${text}`)}`;
  const having = (status: string): CheckResult<string>[] => checks.filter((check) => check.status === status);
  const said = new Set<string>();
  const lines = STATUSES.toReversed()
    .flatMap(having)
    .flatMap(({ id, status, message, cures }) => [
      `${style[LOOKS[status]](status.padEnd(7))}  ${id.padEnd(width)}  ${message}`,
      ...cures.filter((text) => status !== 'unknown' || (!said.has(text) && said.add(text))).map(cureLine),
    ]);
  return [...lines, '', STATUSES.map((status) => `${having(status).length} ${WORDS[status]}`).join(', ')];
}

/** Those of `mntr` that dashboards and alerts use. */
const FIGURES =
  /^zk_((avg|min|max)_latency|packets_(received|sent)|num_alive_connections|outstanding_requests|(znode|watch|ephemerals|looking|digest_mismatches|(open|max)_file_descriptor)_count|approximate_data_size|quorum_size|learners|followers|synced_(followers|observers)|pending_syncs|(leader_)?uptime|global_sessions|connection_rejected|stale_sessions_expired|(max|sum|cnt)_(fsynctime|election_time|snapshottime))$/;

function figuresOf({ status, monitor, isAtLimit }: ServerFacts): [string, number][] {
  const figures = {
    zk_up: Number(Boolean(status?.mode) || isAtLimit),
    zk_server_leader: status && Number(status.mode === 'leader' || status.mode === 'standalone'),
    zk_znode_count: status?.nodeCount,
    zk_num_alive_connections: status?.connections,
    zk_outstanding_requests: status?.outstanding,
    ...Object.fromEntries(Object.entries(status?.latencyMs ?? {}).map(([kind, ms]) => [`zk_${kind}_latency`, ms])),
    ...Object.fromEntries(
      [...(monitor ?? [])].filter(([key]) => FIGURES.test(key)).map(([key, text]) => [key, Number(text)]),
    ),
  };
  return Object.entries(figures).filter((entry): entry is [string, number] => Number.isFinite(entry[1]));
}

/** The text format, for a textfile collector. A figure that is unknown is left out. */
export function renderMetrics(
  checks: readonly CheckResult<string>[],
  servers: readonly ServerFacts[],
  ensemble: string,
): string[] {
  const families = new Map<string, string[]>();
  const add = (name: string, labels: Readonly<Record<string, string>>, value: number): void => {
    const pairs = Object.entries(labels).map(([key, text]) => `${key}=${JSON.stringify(text)}`);
    families.set(name, [...(families.get(name) ?? [`# TYPE ${name} gauge`]), `${name}{${pairs.join()}} ${value}`]);
  };
  for (const { id, status: found } of checks)
    for (const status of STATUSES) add('zkd_doctor_check', { ensemble, id, status }, Number(status === found));
  for (const server of servers) {
    for (const [name, value] of figuresOf(server)) add(name, { zk_host: server.name }, value);
    if (server.status?.version) add('zk_version', { zk_host: server.name, version: server.status.version }, 1);
  }
  return [...families.values()].flat();
}
