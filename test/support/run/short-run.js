// Says which test files `npm test` runs. `npm run test:all` runs the others too.
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The groups of groups.ts whose programs `bin/setup --with-short-tests` provides. */
export const SHORT_RUN_GROUPS = ['engine', 'linux', 'gcc', 'openssl', 'script'];

/** The scenarios on a real engine, for each group of commands. */
export const SCENARIOS = {
  cluster: ['cluster/lifecycle', 'cluster/backup', 'cluster/recovery'],
  config: ['config/delivery'],
  containers: ['readme'],
  doctor: ['doctor'],
  lb: ['lb/deploy'],
  leader: ['leader/run'],
  lock: ['lock/run'],
  remote: ['remote'],
  session: ['doctor'],
  ui: ['ui/secrets'],
  znode: ['znode/workflow', 'znode/undo'],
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
 * The fast tests that each take over 7 s of CPU time on a 2 GHz Xeon. The model of Zab, `bystander` and
 * `target-precedence` are never listed, because they guard against lost data and changes to the wrong target.
 */
const SLOW = [
  'commands/changes',
  'commands/cluster/shared/lost-hosts',
  'commands/cluster/shared/random-drill',
  'commands/config/sync-bad-values',
  'commands/containers/rollout-repair',
  'commands/containers/shared/service-drill',
  'commands/failed-engine-calls',
  'commands/released-runbook',
  'commands/variable-errors',
  'unit/cluster/actions/recovery/rescue',
  'unit/cluster/actions/up/concurrency',
  'unit/cluster/actions/up/resize-interrupted',
  'unit/cluster/actions/up/roll',
  'unit/cluster/actions/up/rotate-keys',
  'unit/cluster/actions/up/secure',
  'unit/cluster/actions/up/swarm',
  'unit/cluster/actions/users/trust',
  'unit/cluster/health/unfinished',
  'unit/operations/backup/heap',
  'unit/operations/backup/restore',
  'unit/servers/access/start-facts',
  'unit/znodes/export-import',
  'unit/znodes/large-restore',
];

const toFile = (name) => `test/${name}.test.ts`;
export const SCENARIO_FILES = Object.values(SCENARIOS).flatMap((names) => names.map((name) => toFile(`e2e/${name}`)));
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
