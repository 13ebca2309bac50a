// Says which test files `npm test` runs. `npm run test:all` runs the others too.
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The groups of groups.ts whose programs `bin/setup --with-short-tests` provides. */
export const SHORT_RUN_GROUPS = ['engine', 'linux', 'gcc', 'openssl', 'script'];

/** One scenario on a real engine for each group of commands. The README's also has an outage and an undo. */
export const SCENARIOS = {
  cluster: 'cluster/lifecycle',
  config: 'config/delivery',
  containers: 'readme',
  doctor: 'doctor',
  lb: 'lb/deploy',
  leader: 'leader/run',
  lock: 'lock/run',
  remote: 'remote',
  session: 'doctor',
  ui: 'ui/secrets',
  znode: 'znode/workflow',
};

/** The fast tests that need a program outside of {@link SHORT_RUN_GROUPS}. */
const WITH_OTHER_PROGRAMS = [
  'commands/ci-examples',
  'commands/completion/completion',
  'commands/config/apply-own-parsers',
  'commands/suggestions',
  'unit/operations/runbook/runbook',
  'unit/python-scripts',
  'unit/servers/kubernetes/kuberc',
  'unit/shell-scripts',
  'unit/workflows',
];

/**
 * The fast tests that are slow for their importance. Most take more than about 3 s on a busy machine. The tests of the
 * main commands are never listed: `cluster up`, `containers ls`, `lock inspect` and `lock run`. Neither are the files
 * that guard against lost data, changes to the wrong target and hostile text: `zab-model`, `bystander`,
 * `target-precedence` and `untrusted-text`. If only one file catches a fault, shrink its sample instead of listing it.
 */
const SLOW = [
  'commands/aliases',
  'commands/blocking-requests',
  'commands/booleans',
  'commands/changes',
  'commands/cluster/backup',
  'commands/cluster/backup-external',
  'commands/cluster/exec',
  'commands/cluster/inspect',
  'commands/cluster/purge-servers',
  'commands/cluster/run-dependents',
  'commands/cluster/shared/external-logs',
  'commands/cluster/shared/lost-hosts',
  'commands/cluster/shared/random-drill',
  'commands/cluster/shared/removed-image',
  'commands/cluster/shared/without-quorum',
  'commands/cluster/status-watch',
  'commands/cluster/top',
  'commands/cluster/unpack',
  'commands/completion/candidates-targets',
  'commands/config/apply-formats',
  'commands/config/exec',
  'commands/config/render',
  'commands/config/shared/delivery',
  'commands/config/shared/examples',
  'commands/config/status',
  'commands/config/sync',
  'commands/config/sync-bad-values',
  'commands/config/sync-service',
  'commands/containers/agent-detach',
  'commands/containers/agent-filter',
  'commands/containers/rm',
  'commands/containers/rollout',
  'commands/containers/rollout-access',
  'commands/containers/rollout-after-restore',
  'commands/containers/rollout-removed-image',
  'commands/containers/rollout-repair',
  'commands/containers/rollout-settings',
  'commands/containers/run',
  'commands/containers/shared/deploy',
  'commands/containers/shared/examples',
  'commands/containers/shared/killed-updates',
  'commands/containers/shared/ownership',
  'commands/containers/shared/recreated-network',
  'commands/containers/shared/service-drill',
  'commands/containers/shared/setbacks',
  'commands/containers/shared/suspended',
  'commands/containers/shared/unregistered',
  'commands/default-ensemble',
  'commands/docker-target',
  'commands/doctor/log',
  'commands/doctor/past-log',
  'commands/ensemble-variables',
  'commands/examples',
  'commands/failed-engine-calls',
  'commands/first-connection',
  'commands/habits',
  'commands/help/help',
  'commands/hints',
  'commands/lb/rm-scope',
  'commands/lb/shared/moved-port',
  'commands/lb/sync',
  'commands/lb/up',
  'commands/leader/run',
  'commands/lock/shared/election',
  'commands/lock/wait',
  'commands/manual/troubleshooting',
  'commands/missing-chroot',
  'commands/missing-ok',
  'commands/narrow-terminal',
  'commands/released-config-input',
  'commands/released-leftovers',
  'commands/released-runbook',
  'commands/remote/shared/use',
  'commands/slow-health-check',
  'commands/unread-input',
  'commands/usage',
  'commands/variable-errors',
  'commands/variables',
  'commands/waits',
  'commands/walk-progress',
  'commands/znode/edit',
  'commands/znode/mv',
  'commands/znode/restore-applications',
  'commands/znode/restore-busy',
  'commands/znode/restore-deleted',
  'commands/znode/restore-ledger',
  'commands/znode/shared/applications',
  'commands/znode/shared/examples',
  'commands/znode/shared/same-checks',
  'commands/znode/shared/usage',
  'commands/znode/shell',
  'unit/cli/render',
  'unit/cli/shell/session-lease',
  'unit/cluster/actions/lifecycle/start',
  'unit/cluster/actions/lifecycle/wait',
  'unit/cluster/actions/recovery/disputed-data',
  'unit/cluster/actions/recovery/recovery',
  'unit/cluster/actions/recovery/rescue',
  'unit/cluster/actions/up/alias',
  'unit/cluster/actions/up/concurrency',
  'unit/cluster/actions/up/convergence',
  'unit/cluster/actions/up/image-conf',
  'unit/cluster/actions/up/lost-response',
  'unit/cluster/actions/up/private-values',
  'unit/cluster/actions/up/pruned',
  'unit/cluster/actions/up/resize-interrupted',
  'unit/cluster/actions/up/roll',
  'unit/cluster/actions/up/rotate-keys',
  'unit/cluster/actions/up/secure',
  'unit/cluster/actions/up/slow-members',
  'unit/cluster/actions/up/swarm',
  'unit/cluster/actions/up/up-conflicts',
  'unit/cluster/actions/up/up-failures',
  'unit/cluster/actions/users/trust',
  'unit/cluster/actions/users/user-files',
  'unit/cluster/drill/command-test',
  'unit/cluster/health/skipped-file-check',
  'unit/cluster/health/unfinished',
  'unit/engine/swarm-api',
  'unit/engine/swarm-services',
  'unit/operations/backup/final-copy',
  'unit/operations/backup/heap',
  'unit/operations/backup/restore',
  'unit/operations/backup/resume-restore',
  'unit/operations/data/damaged-log',
  'unit/operations/data/transaction-log',
  'unit/operations/doctor/copies',
  'unit/operations/doctor/lost-nodes',
  'unit/operations/doctor/more-evidence',
  'unit/operations/history/transfers',
  'unit/release',
  'unit/runtime/file-lock',
  'unit/runtime/process-tree',
  'unit/servers/access/find-server',
  'unit/servers/access/run-script',
  'unit/servers/access/start-facts',
  'unit/servers/connection/java-files',
  'unit/servers/health/silent-servers',
  'unit/servers/kubernetes/discover',
  'unit/services/configuration/change',
  'unit/services/configuration/concurrent',
  'unit/services/configuration/follow',
  'unit/services/configuration/into-container',
  'unit/services/configuration/render-template',
  'unit/services/configuration/yaml',
  'unit/services/registry/agent',
  'unit/support/checkout',
  'unit/support/soak-run',
  'unit/znodes/counters',
  'unit/znodes/distant-link',
  'unit/znodes/export-import',
  'unit/znodes/large-restore',
  'unit/znodes/record-format',
  'unit/znodes/watch',
  'unit/zookeeper/cut-off-response',
  'unit/zookeeper/zab-model-remaining',
];

const toFile = (name) => `test/${name}.test.ts`;
export const SCENARIO_FILES = Object.values(SCENARIOS).map((name) => toFile(`e2e/${name}`));
export const DEFERRED_FILES = [...WITH_OTHER_PROGRAMS, ...SLOW].map(toFile);

/** @type {(file: string) => boolean} */
export const isInShortRun = (file) =>
  /^test\/(unit|commands)\//.test(file) ? !DEFERRED_FILES.includes(file) : SCENARIO_FILES.includes(file);

/** Returns the files of `npm run test:all`, relative to the repository. */
export function listTestFiles() {
  const folder = fileURLToPath(new URL('../..', import.meta.url));
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((file) => `test/${file}`);
  return files.filter((file) => file.endsWith('.test.ts') && !file.startsWith('test/soak/'));
}

/**
 * Returns the files that a part of the tests leaves out.
 * @param {string | undefined} part
 */
export function listExcludedFiles(part) {
  if (part === 'short') return listTestFiles().filter((file) => !isInShortRun(file));
  return part === 'remaining' ? listTestFiles().filter(isInShortRun) : [];
}
