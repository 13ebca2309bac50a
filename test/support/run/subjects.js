// Maps the modules to the tests on a real engine, for `npm run test:changed`. Each path is the start of a file's path.

/**
 * @typedef {object} Subject
 * @property {string[]} tests
 * @property {string[]} sources What the tests are about. The files that these sources import count as well.
 */

const KUBERNETES = 'src/servers/kubernetes/';
const TUNNELS = 'src/servers/connection/tunnel/';
const HOSTS = 'src/servers/access/host-';

/** Code that most commands import, but that runs only with a flag. It counts only for the subjects that name it. */
export const OPTIONAL_SOURCES = [KUBERNETES, TUNNELS, HOSTS];

/** The files in those folders that commands use even without the flag. */
export const COMMON_SOURCES = [`${KUBERNETES}index.ts`, `${KUBERNETES}address.ts`, `${TUNNELS}route.ts`];

const commands = (...names) => names.map((name) => `src/commands/${name}`);
const e2e = (...names) => names.map((name) => `test/e2e/${name}`);

/** @type {Subject[]} */
export const SUBJECTS = [
  ...['cluster/', 'config/', 'containers/', 'doctor', 'lb/', 'leader/', 'lock/', 'remote', 'ui', 'znode/'].map(
    (topic) => ({ tests: e2e(topic), sources: commands(topic) }),
  ),
  ...[
    'engine/',
    'servers/access/',
    'servers/connection/',
    'servers/server-log/',
    'services/configuration/',
    'services/recipes/',
    'znodes/',
    'zookeeper/',
  ].map((module) => ({ tests: [`test/integration/${module}`], sources: [`src/${module}`] })),
  { tests: ['test/integration/port-probe'], sources: ['src/cluster/placement/port-probe.ts'] },
  { tests: ['test/integration/watchdog'], sources: ['src/watchdog.ts', 'src/runtime/watchdog/'] },

  // Tests that also use the commands of other topics.
  { tests: e2e('changes', 'remote', 'start'), sources: commands('cluster/', 'znode/') },
  { tests: e2e('examples', 'terminal'), sources: commands('cluster/', 'help.ts') },
  { tests: e2e('readme', 'znode/released-data'), sources: ['src/commands/'] },
  { tests: e2e('config/unattended'), sources: commands('containers/', 'lb/', 'leader/', 'lock/') },
  { tests: e2e('lb/'), sources: commands('containers/') },
  { tests: e2e('lock/', 'containers/released-containers'), sources: commands('leader/') },
  { tests: e2e('lock/', 'cluster/top', 'doctor', 'znode/secured'), sources: commands('session/') },
  {
    tests: e2e('lock/other-user', 'lock/recreated-ensemble', 'znode/request-limits', 'znode/secured'),
    sources: commands('config/'),
  },
  { tests: e2e('cluster/ci-recipes'), sources: ['src/watchdog.ts', ...commands('znode/', 'config/')] },
  { tests: e2e('cluster/deleted-files'), sources: commands('doctor.ts') },

  // Tests of the routes to external servers.
  {
    tests: e2e('kubernetes/'),
    sources: [KUBERNETES, TUNNELS, ...commands('cluster/', 'doctor.ts', 'remote/', 'znode/')],
  },
  { tests: e2e('tunnel'), sources: [TUNNELS, ...commands('cluster/', 'znode/')] },

  {
    tests: e2e('kerberos'),
    sources: ['src/kerberos-helper.ts', ...commands('cluster/', 'lock/', 'remote/', 'znode/')],
  },

  // Tests of what no command imports.
  { tests: e2e('ui'), sources: ['src/ui/page/'] },
  { tests: e2e('help', 'examples', 'terminal'), sources: ['src/cli/help', ...commands('help.ts')] },
  { tests: e2e('completion'), sources: ['bin/', 'src/cli/completion/', ...commands('completion')] },
  { tests: e2e('setup', 'installed', 'archive', 'containers/image', 'dev'), sources: ['bin/'] },
];
