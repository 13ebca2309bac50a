// The command line of bin/setup.
import { isDebian, isRoot } from './machine.js';
import { BAD_ARGUMENTS, SetupError } from './output.js';

/**
 * @typedef {object} Options
 * @property {string[]} args
 * @property {boolean} help
 * @property {boolean} yes An engine may be installed and started.
 * @property {boolean} isEngineOnly The set-up ends once the engine answers.
 * @property {boolean} withShortTests What `npm test` needs is installed too. `withTests` implies it.
 * @property {boolean} withTests What `npm run test:all` needs is installed too.
 * @property {boolean} withSoak The large programs that only the soak run needs are installed too.
 * @property {boolean} isQuickstart Images that zkd can pull later are left out.
 * @property {boolean} isPartial What is unavailable only leaves out some tests (test/support/run/groups.ts).
 * @property {boolean} forbidsSkipping ZKD_ALL_TESTS=1 is set, so no test may be left out.
 */

export const USAGE = `bin/setup [--yes] [--quickstart] [--with-short-tests] [--with-tests]
          [--with-soak] [--engine-only] [--help]

Installs what zkd needs and this machine does not have, and reports each step:
node dependencies, the build, a Docker Engine, and images of ZooKeeper 3.8 and
3.9 and of HAProxy 2.6.

  --yes         install and start a Docker Engine if there is no engine at all
                (implied if CI is set)
  --quickstart  pull only ZooKeeper 3.9, since zkd pulls other images when it
                needs them; if images have to be built, all are built
  --with-short-tests
                also install what npm test needs: a C compiler, git, OpenSSL, ps
                and the docker CLI; leaves out the image of ZooKeeper 3.8
  --with-tests  install what all tests and benchmarks need: an image of
                ZooKeeper 3.9.3, a C compiler, a JDK and the Curator client,
                python3 and the kazoo client, the npm package zookeeper, the
                docker CLI, docker compose, podman, sshd and a Kerberos KDC
                (none is started), zsh, ShellCheck, actionlint, Ruff, mypy, the
                programs of a Kubernetes node, Solr, Kafka, Node 24 and 26,
                and Chromium (only on Debian)
  --with-soak   like --with-tests, plus Go, Traefik and journald for the soak run
  --engine-only
                stop once the engine answers, which is the part that needs root

Packages are installed on Debian and Ubuntu, as root. Elsewhere, setup prints
what to do. For tests, it leaves out what is unavailable there, unless
ZKD_ALL_TESTS=1 is set.

Environment:
  DOCKER_HOST, DOCKER_CONTEXT  the engine to use; setup fails if it is down
  ZKD_CACHE_DIR                /var/cache/zkd for root, else ~/.cache/zkd-setup
  ZKD_IMAGE_REPOSITORY         the name of built images (zkd/zookeeper)
  ZKD_IMAGE_SOURCE=debian      build images without trying a pull
  ZKD_NODE_ARCHIVES            https://nodejs.org/dist or a mirror of it, used
                               for releases of Node if micromamba is missing
  ZKD_TEST_IMAGE               an image of ZooKeeper that is pulled for tests

Exit codes: 0 ready, 1 a step failed, 2 bad arguments, 5 an engine, image or
package is unavailable, or setup may not install it.
`;

const FLAGS = [
  '--yes',
  '--engine-only',
  '--quickstart',
  '--with-short-tests',
  '--with-tests',
  '--with-soak',
  '--help',
  '-h',
];

/**
 * Reads the arguments and the variables that modify them.
 * @param {string[]} args
 * @returns {Options}
 */
export function parseOptions(args) {
  const help = args.includes('--help') || args.includes('-h');
  const unknown = args.find((argument) => !FLAGS.includes(argument));
  if (unknown !== undefined && !help) {
    process.stderr.write(USAGE);
    throw new SetupError(BAD_ARGUMENTS, `unknown argument: ${unknown}`);
  }
  const isCi = !['', '0', 'false'].includes(process.env.CI ?? '');
  const withSoak = args.includes('--with-soak');
  const withTests = withSoak || args.includes('--with-tests');
  const withShortTests = withTests || args.includes('--with-short-tests');
  const isEngineOnly = args.includes('--engine-only');
  if (isEngineOnly && withShortTests && !help) {
    throw new SetupError(BAD_ARGUMENTS, '--engine-only cannot be combined with a flag for tests');
  }
  const forbidsSkipping = process.env.ZKD_ALL_TESTS === '1';
  const requiresAllTests = forbidsSkipping || (isRoot && isDebian());
  return {
    args,
    help,
    yes: isCi || args.includes('--yes'),
    isEngineOnly,
    withShortTests,
    withTests,
    withSoak,
    isQuickstart: args.includes('--quickstart') && !withShortTests,
    isPartial: withShortTests && !requiresAllTests,
    forbidsSkipping,
  };
}
