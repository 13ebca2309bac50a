/** Decides whether a server is slow. Only then is its CPU measured, because throttling alone is no problem. Pure. */
import type { Facts } from '../facts.js';
import { isAvailable } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { checkElections } from './elections.js';
import { checkWrites } from './ensemble.js';
import { checkExpiredSessions } from './expired-sessions.js';
import { checkLoad, checkSlowDisk } from './performance.js';

const STALL_CHECKS = [checkWrites, checkLoad, checkSlowDisk, checkElections, checkExpiredSessions];
const STALL_KINDS = ['slow-fsync', 'jvm-pause', 'sync-timeout', 'init-timeout'];

export function hasStall(facts: Facts): boolean {
  if (facts.servers.some(seemsSlow)) return true;
  return STALL_CHECKS.some((check) => ['warn', 'fail'].includes(check(facts).status));
}

function seemsSlow(server: ServerFacts): boolean {
  if (server.log?.findings.some(({ kind }) => STALL_KINDS.includes(kind))) return true;
  if (server.runtime?.state !== 'running') return server.runsIn === 'host' && server.hasTimedOut;
  return !isAvailable(server);
}
