/** Runs all checks. Pure. */
import * as clients from './checks/clients.js';
import * as ensemble from './checks/ensemble.js';
import * as identity from './checks/identity.js';
import { log } from './checks/log.js';
import * as machine from './checks/machine.js';
import { checkSavedLogs } from './checks/saved-logs.js';
import * as speed from './checks/performance.js';
import * as tree from './checks/tree.js';
import * as upkeep from './checks/operations.js';
import type { SavedLog } from './examine-saved-logs.js';
import type { Facts } from './facts.js';
import { together, type Check, type Finding, type OptionalCheck } from './finding.js';
import type { Suggestion } from '../runtime/text/suggestion.js';

/** Scripts rely on the ids. */
const CHECKS: Readonly<Record<string, Check | OptionalCheck>> = {
  quorum: ensemble.quorum,
  log,
  'one-ensemble': identity.oneEnsemble,
  'non-members': ensemble.nonMembers,
  writes: ensemble.writes,
  'same-data': identity.sameData,
  elections: ensemble.elections,
  'catch-up': ensemble.catchUp,
  disk: machine.disk,
  persistence: machine.persistence,
  memory: machine.memory,
  'file-descriptors': machine.fileDescriptors,
  'slow-disk': speed.slowDisk,
  load: speed.load,
  connections: clients.connections,
  watches: clients.watches,
  'session-timeouts': clients.sessionTimeouts,
  ephemerals: clients.ephemerals,
  'tree-size': tree.treeSize,
  'large-znodes': tree.largeZnodes,
  counters: tree.counters,
  'open-access': upkeep.openAccess,
  certificates: upkeep.certificates,
  security: upkeep.security,
  release: upkeep.release,
  monitoring: upkeep.monitoring,
};

export interface CheckResult<Text = Suggestion> extends Finding<Text> {
  readonly id: string;
}

export const diagnose = (facts: Facts): CheckResult[] =>
  Object.entries(CHECKS).flatMap(([id, check]) => {
    const finding = check(facts);
    return finding ? [{ id, ...identity.explainBalancers(id, finding, facts) }] : [];
  });

/** Adds saved logs to the check `log`. They stand in for the logs that could not be read from containers. */
export function withSavedLogs(checks: readonly CheckResult[], logs: readonly SavedLog[]): readonly CheckResult[] {
  if (logs.length === 0) return checks;
  const live = checks.find(({ id }) => id === 'log');
  const known = live && live.status !== 'unknown' ? [live] : [];
  const result = { id: 'log', ...together([...known, checkSavedLogs(logs)]) };
  if (!live) return [...checks, result];
  return checks.map((check) => {
    if (check === live) return result;
    const cures = check.cures.map((fix) => (fix === ensemble.SAVE_LOGS ? 'See the check "log"' : fix));
    return { ...check, cures };
  });
}
