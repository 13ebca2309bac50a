/**
 * Finds a server's process and its two folders through a shell. The folders come from the first source that knows them:
 * `--server-config`, the process, the response to `conf`, or a configuration file in one of the usual places.
 */
import { parsePairs } from '../../zookeeper/index.js';
import FIND_SERVER_SCRIPT from './find-server.sh';
import { runInShell } from './run-script.js';
import type { ServerAccess } from './server-access.js';
import type { Shell } from './shell.js';
import { Unavailable } from './unavailable.js';

type Pairs = ReadonlyMap<string, string>;

export const RUN_AS_OWNER = "Let the shell run as ZooKeeper's user, as in --exec-via 'ssh %h sudo -n -u zookeeper'";

/** Returns the advice for a configuration that cannot be used. `named` is the value of `--server-config`. */
export const adviseConfig = (named: string | undefined): string =>
  named === undefined
    ? "Name the server's configuration file with --server-config PATH"
    : `Check that ${named} is the server's configuration file, at the path that the server sees`;

export const KEEPER_FILES = 'it runs ClickHouse Keeper, whose files zkd cannot read';
export const ADVISE_ABSOLUTE_PATHS = 'Pass a copy of that file with absolute paths to --server-config';

/** Where the common images have the configuration. A generated file precedes the example that its image also has. */
export const IMAGE_CONFIGS = [
  '/data/conf/zoo.cfg',
  '/tmp/zookeeper.properties',
  '/stackable/rwconfig/zoo.cfg',
  '/conf/zoo.cfg',
  '/opt/bitnami/zookeeper/conf/zoo.cfg',
  '/opt/zookeeper/conf/zoo.cfg',
  '/etc/kafka/zookeeper.properties',
  '/pulsar/conf/zookeeper.conf',
];

/** The patterns for packages and unpacked archives. On a host, any user could put a file into /tmp. */
const HOST_CONFIGS = [
  ...IMAGE_CONFIGS.filter((path) => !path.startsWith('/tmp/')),
  '/etc/zookeeper*/*.cfg',
  '/etc/zookeeper*/conf/*.cfg',
  ...['/opt', '/usr/local'].flatMap((root) => [
    `${root}/*zookeeper*/conf/*.cfg`,
    `${root}/*kafka*/config/zookeeper*.properties`,
    `${root}/*confluent*/etc/kafka/zookeeper.properties`,
    `${root}/*pulsar*/conf/zookeeper.conf`,
  ]),
];

/** Runs a script that uses the variables of `find-server.sh`, and returns the pairs that both have printed. */
export async function runNextToServer(
  shell: Shell,
  server: ServerAccess,
  script: string,
): Promise<Pairs | Unavailable> {
  const { host, clientPort = 0, options } = server;
  const usualConfigs = host === undefined ? new Set([...IMAGE_CONFIGS, ...HOST_CONFIGS]) : HOST_CONFIGS;
  const run = async (state: string, conf: Pairs): Promise<Pairs | Unavailable> => {
    const reportedPort = ['clientPort', 'secureClientPort']
      .map((key) => Number(conf.get(key)))
      .find((port) => port > 0);
    const folders = ['dataDir', 'dataLogDir'].map((key) => conf.get(key)?.replace(/\/version-2$/, '') ?? '');
    // The port in a container is needed only to choose among several servers.
    const port = reportedPort ?? (state === 'up' ? options?.containerPort : undefined) ?? clientPort;
    const args = [String(port), host ?? '', options?.configFile ?? '', state, ...folders];
    const output = await runInShell(shell, FIND_SERVER_SCRIPT + script, [...args, ...usualConfigs], options);
    return output instanceof Unavailable ? output : parsePairs(output);
  };
  // Most servers are found without a query, which would count against their connection limit.
  const found = await run('', new Map());
  if (found instanceof Unavailable || !found.has('missing')) return found;
  const conf = await options?.readConf?.();
  return run(conf === undefined ? 'down' : 'up', parsePairs(conf ?? ''));
}

/** Names the one thing that has kept `find-server.sh` from finding the folders. */
export function explainMissingFolders(found: Pairs, { kind, clientPort, options }: ServerAccess): Unavailable {
  const [, cause, detail] = /^(\S+) ?(.*)/.exec(found.get('missing') ?? '') ?? [];
  const because = (reason: string, fix = adviseConfig(options?.configFile)): Unavailable =>
    new Unavailable(reason, { fix });
  switch (cause) {
    case 'absent-config':
      return because(`it has no file ${detail}`);
    case 'denied-config':
      return new Unavailable(`its shell may not read ${detail}`, { fix: kind === 'host' ? RUN_AS_OWNER : undefined });
    case 'keeper':
      return new Unavailable(KEEPER_FILES);
    case 'large-config':
      return because(`${detail} is too large for a configuration file`);
    case 'no-data-dir':
      return because(`${detail} does not set dataDir`);
    case 'relative-folder':
      return because(
        `${detail} has a relative folder, and the server's working directory is unknown`,
        ADVISE_ABSOLUTE_PATHS,
      );
    case 'several-configs':
      return because(`several configuration files could be its own: ${detail}`);
    case 'other-folder':
      return because(`it writes its logs to ${detail}, which is not the folder in the file of --server-config`);
    case 'other-address':
      return because(
        `the file of --server-config belongs to the server at ${detail}`,
        "Use %h for the server's host in the path of --server-config",
      );
    case 'in-container':
      return because(
        'it runs in a container, whose files the shell does not see',
        "Let the shell run in that container, as in --exec-via 'ssh %h docker exec -i NAME'",
      );
    default: {
      if (found.has('pid')) return because('its process does not name a configuration file');
      const file = kind === 'host' ? `a configuration file with port ${clientPort}` : 'its configuration file';
      return because(`its process was not found, and neither was ${file} in the usual places`);
    }
  }
}
