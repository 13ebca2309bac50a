/** Counts the sessions that have expired recently, and names their clients. Pure. */
import { formatCount } from '../../../runtime/text/plural.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { Reason } from '../../../servers/server-log/elections/index.js';
import { RECENT_LOG_MS, type Expiry } from '../../../servers/server-log/index.js';
import { hostOf } from '../../../servers/sessions/index.js';
import { joinLiveLogs, joinSavedLogs, selectRecentExpiries, type EnsembleLogs } from '../ensemble-logs.js';
import type { SavedLogs } from '../examine/examine-saved-logs.js';
import type { Facts } from '../facts.js';
import { isLeader, metricOf, NO_RESPONSE, pass, unknown, warn, type Check, type Finding } from '../finding.js';
import { asLogged, relativeTo, type TimeFormat } from './age.js';

/** A client that is killed leaves its session to expire, so a few expiries are normal. */
const MIN_ALARMING_COUNT = 5;
const MAX_NAMED_CLIENTS = 3;
const PERIOD = `in the last ${RECENT_LOG_MS / 60_000} minutes`;
const CHECK_CLIENTS =
  'Look for long pauses, a CPU limit or a lost network in these clients, and check that they close their sessions before they exit';

export const checkExpiredSessions: Check = (facts) =>
  reportExpiries(joinLiveLogs(facts), facts.clientNames) ?? checkWithoutLoggedExpiries(facts);

export const checkSavedExpiries = ({ servers, utcOffsetMs }: SavedLogs): Finding | undefined =>
  reportExpiries(joinSavedLogs(servers), undefined, asLogged(utcOffsetMs));

/** Only a leader expires sessions. It logs that at level INFO, and counts it since its startup. */
function checkWithoutLoggedExpiries({ servers }: Facts): Finding {
  if (!servers.some(({ status }) => status)) return NO_RESPONSE;
  const leader = servers.find(isLeader);
  if (!leader) return unknown('requires the log or the metrics of the leader', 'Pass all members to --connect');
  const count = metricOf(leader, 'stale_sessions_expired');
  const logsExpiries = leader.log?.entries.some(({ level }) => level === 'INFO');
  if (logsExpiries || count === 0) return pass(`the leader has expired no client's session ${PERIOD}`);
  const fix = 'Save the logs of the members at level INFO, and pass them with --log';
  if (count === undefined) return unknown("requires the leader's log at level INFO", fix);
  const message = `${formatCount(count, 'session')} expired since the leader's process started`;
  return count < MIN_ALARMING_COUNT ? pass(message) : unknown(`${message}; only its log shows when`, fix);
}

function reportExpiries(
  logs: EnsembleLogs,
  clientNames: Facts['clientNames'] = new Map(),
  savedTime?: TimeFormat,
): Finding | undefined {
  const expiries = selectRecentExpiries(logs);
  const last = expiries.at(-1);
  if (!last) return undefined;
  const ageMs = logs.nowMs - last.timeMs;
  const when = Number.isNaN(ageMs) ? '' : ` ${PERIOD}${savedTime ? ' of the log' : ''}`;
  const formatTime = savedTime ?? relativeTo(logs.nowMs);
  const age = Number.isNaN(ageMs) ? '' : `, ${formatTime(last.timeMs)}`;
  const details = `the last is ${last.session} with a timeout of ${formatDurationMs(last.timeoutMs)}${age}`;
  const clients = describeClients(expiries, clientNames);
  const message = `${formatCount(expiries.length, 'session')} expired${when} (${details}): ${clients}`;
  if (expiries.length < MIN_ALARMING_COUNT) return pass(message);
  const stall = findCommonStall(expiries, logs);
  if (stall?.fix !== undefined) return warn(`${message}; at that time, ${stall.cause}`, stall.fix);
  return warn(message, CHECK_CLIENTS);
}

/** Returns the stall of a server that explains most of the expiries. */
function findCommonStall(expiries: readonly Expiry[], { history }: EnsembleLogs): Reason | undefined {
  const stalls = expiries.flatMap(({ timeMs }) => history.findStall(timeMs) ?? []);
  return stalls.length > expiries.length / 2 ? stalls.at(-1) : undefined;
}

function describeClients(expiries: readonly Expiry[], names: ReadonlyMap<string, string>): string {
  const counts = new Map<string, number>();
  for (const { session, address } of expiries) {
    if (address === undefined) continue;
    const name = names.get(session);
    const client = name === undefined ? hostOf(address) : `${name} at ${hostOf(address)}`;
    counts.set(client, (counts.get(client) ?? 0) + 1);
  }
  if (counts.size === 0) return 'no log shows the address of a client';
  const named = [...counts].sort(([, a], [, b]) => b - a).slice(0, MAX_NAMED_CLIENTS);
  const rest = expiries.length - named.reduce((sum, [, count]) => sum + count, 0);
  const parts = named.map(([client, count]) => `${count} of ${client}`);
  return [...parts, ...(rest > 0 ? [`${rest} of other or unknown clients`] : [])].join(', ');
}
