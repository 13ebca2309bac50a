// Builds the sources into a folder. Returns the paths of all files that went into it.
import { rolldown } from 'rolldown';
import config from '../../.config/rolldown.config.js';
import { loadAtFirstUse } from './first-use.js';

const { output, plugins, ...input } = config;

/**
 * The files that most commands load, from the lowest layer up. Each has the matching modules and all that these import,
 * unless an earlier file has them. Otherwise a short command would spend much of its time on opening small files.
 */
const COMMON_FILES = {
  // The watchdog loads only the first two.
  basics: [
    'src/runtime/ignore-error.ts',
    'src/runtime/timestamp.ts',
    'src/runtime/async/pause.ts',
    'src/runtime/process/listen-to-signals.ts',
    'src/runtime/process/inherited-descriptors.ts',
    'src/cli/input/(account|dropped)-variables.ts',
    'first-use:(node:.+|https)',
  ],
  processes: [
    'src/runtime/process/process-tree.ts',
    'src/runtime/process/other-user-processes.ts',
    'src/runtime/process/run-child.ts',
    'src/runtime/process/forward-signals.ts',
    'src/runtime/watchdog/deadline.ts',
  ],
  oclif: [
    '@oclif/core/lib/main.js',
    '@oclif/core/lib/errors/handle.js',
    '@oclif/core/lib/command.js',
    '@oclif/core/lib/flags.js',
    '@oclif/core/lib/args.js',
    'wsl-utils/index.js',
  ],
  command: ['src/cli/base/base-command.ts'],
  session: [
    'src/cli/base/session-command.ts',
    'src/cli/flags/znode/znode.ts',
    'src/cli/flags/target/super-user.ts',
    'src/runtime/async/retry-during-outage.ts',
    'src/runtime/async/retry-until.ts',
  ],
  // Otherwise these would share a file with the access to servers, and every cluster command would load all of it.
  'server-rules': ['src/runtime/text/log-time.ts', 'src/runtime/crash-loop.ts'],
  client: ['src/zookeeper/session/connect.ts'],
  protocol: ['src/zookeeper/protocol/open-protocol-client.ts'],
  engine: ['src/engine/index.ts', 'src/runtime/process/own-container.ts', 'src/runtime/text/versions.ts'],
  // A client of a managed ensemble needs only its addresses, and not the code that changes ensembles.
  'find-ensemble': [
    'src/cluster/observe/(environment|select|address-owners|app-containers).ts',
    'src/cluster/actions/lifecycle/run-dependents.ts',
    'src/cluster/actions/lifecycle/run-volumes.ts',
  ],
  // Otherwise `containers logs` would load all the code for ensembles, which has the other user of these files.
  'container-logs': ['src/servers/log-streams/container-logs.ts'],
  // Otherwise a job would load the code of rollouts and removals, which has the same index.
  'load-jobs': ['src/services/deployment/jobs/load-jobs.ts'],
};
const groups = Object.entries(COMMON_FILES).map(([name, paths], index) => ({
  name,
  test: new RegExp(`(${paths.join('|').replaceAll('/', '[\\\\/]')})$`),
  priority: Object.keys(COMMON_FILES).length - index,
}));

export async function bundleInto(dir, options = {}) {
  const bundle = await rolldown({ ...input, plugins: [...plugins, loadAtFirstUse], ...options });
  const written = await bundle.write({ ...output, codeSplitting: { groups }, comments: { jsdoc: false }, dir });
  await bundle.close();
  return written.output.flatMap(({ moduleIds = [] }) => moduleIds);
}
