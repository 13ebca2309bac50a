/** Runs all checks. Pure. */
import { checkClientLogs } from './checks/client-logs.js';
import * as clients from './checks/clients.js';
import { checkContainers } from './checks/containers.js';
import { checkCopies } from './checks/copies.js';
import { checkDisk } from './checks/disk.js';
import { checkElections, checkSavedElections } from './checks/elections.js';
import { checkExpiredSessions, checkSavedExpiries } from './checks/expired-sessions.js';
import { checkSavedSettings, checkSettings } from './checks/settings.js';
import * as ensemble from './checks/ensemble.js';
import { checkQuorum } from './checks/quorum.js';
import * as identity from './checks/identity.js';
import { checkLog, checkSavedLogs } from './checks/log.js';
import * as machine from './checks/machine.js';
import { withMissingData } from './checks/missing-data.js';
import { checkMounts } from './checks/mounts.js';
import * as performance from './checks/performance.js';
import { checkPersistence } from './checks/persistence.js';
import { checkPods } from './checks/pods.js';
import * as tree from './checks/tree.js';
import * as operations from './checks/operations.js';
import type { SavedLogs } from './examine/examine-saved-logs.js';
import type { Facts } from './facts.js';
import { combineFindings, unknownBecause, type Check, type Finding, type OptionalCheck } from './finding.js';
import type { CheckFinding } from './conclusion/ranking.js';
import { checkApplications } from './project/check-applications.js';
import { checkEarlierData } from './project/check-earlier-data.js';
import type { CheckId } from './ids.js';

const CHECKS: Readonly<Record<Exclude<CheckId, 'client-log'>, Check | OptionalCheck>> = {
  // It comes first, so that it can explain the other findings about files, and withhold their advice.
  mounts: checkMounts,
  quorum: checkQuorum,
  pods: checkPods,
  containers: checkContainers,
  log: checkLog,
  copies: withMissingData(checkCopies),
  'one-ensemble': identity.checkOneEnsemble,
  settings: checkSettings,
  'non-members': ensemble.checkNonMembers,
  writes: ensemble.checkWrites,
  'same-data': identity.checkSameData,
  elections: checkElections,
  'catch-up': ensemble.checkCatchUp,
  disk: checkDisk,
  persistence: checkPersistence,
  memory: machine.checkMemory,
  'file-descriptors': machine.checkFileDescriptors,
  'slow-disk': performance.checkSlowDisk,
  load: performance.checkLoad,
  connections: clients.checkConnections,
  watches: clients.checkWatches,
  'session-timeouts': clients.checkSessionTimeouts,
  'expired-sessions': checkExpiredSessions,
  ephemerals: clients.checkEphemerals,
  'tree-size': tree.checkTreeSize,
  'large-znodes': tree.checkLargeZnodes,
  counters: tree.checkCounters,
  'open-access': operations.checkOpenAccess,
  certificates: operations.checkCertificates,
  security: operations.checkSecurity,
  release: operations.checkRelease,
  monitoring: operations.checkMonitoring,
  'earlier-data': checkEarlierData,
  applications: checkApplications,
};

/** Returns false for the checks of what zkd has read on its own, beyond the servers that the user has asked about. */
export const affectsExitCode = ({ id }: { readonly id: string }): boolean =>
  id !== 'earlier-data' && id !== 'applications';

/** The checks that need no connection to the servers. */
const PLATFORM_CHECKS = ['pods', 'log', 'disk', 'persistence', 'memory'];

const runChecks = (facts: Facts): CheckFinding[] =>
  Object.entries(CHECKS).flatMap(([id, check]) => {
    const finding = check(facts);
    if (!finding) return [];
    if (facts.portDenial && !PLATFORM_CHECKS.includes(id)) return [{ id, ...unknownBecause(facts.portDenial) }];
    return [{ id, ...identity.explainBalancers(id, finding, facts) }];
  });

/** A check of saved logs. `facts` is set if the servers were queried too. Returns undefined if it does not apply. */
type SavedLogCheck = (logs: SavedLogs, facts: Facts | undefined) => Finding | undefined;

const SAVED_LOG_CHECKS: Readonly<Record<string, SavedLogCheck>> = {
  log: checkSavedLogs,
  settings: checkSavedSettings,
  elections: checkSavedElections,
  'expired-sessions': checkSavedExpiries,
  'client-log': checkClientLogs,
};

/** Checks saved logs, and the servers if they were queried. The logs replace what could not be read from those. */
export function runChecksWithLogs(logs: SavedLogs, facts: Facts | undefined): CheckFinding[] {
  const results = new Map((facts ? runChecks(facts) : []).map((check) => [check.id, check]));
  for (const [id, check] of Object.entries(SAVED_LOG_CHECKS)) {
    const saved = check(logs, facts);
    if (!saved) continue;
    const live = results.get(id);
    // An unknown result is replaced, unless it is about messages that the servers have logged.
    const liveFindings = live && (live.status !== 'unknown' || live.groups?.length) ? [live] : [];
    results.set(id, { id, ...combineFindings([...liveFindings, saved]) });
  }
  return [...results.values()];
}
