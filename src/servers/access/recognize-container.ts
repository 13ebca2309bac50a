/**
 * Recognizes ZooKeeper servers by the settings of their containers. Variables such as KAFKA_ZOOKEEPER_CONNECT or
 * ZK_HOST count for nothing, because clients have them. Pure.
 */
import { posix } from 'node:path';
import type { ContainerDetails, ContainerSummary } from '../../engine/index.js';

export const DEFAULT_CLIENT_PORT = 2181;

/** The commands that start a server, in any image. */
const LAUNCHERS = [
  /zkServer\.sh .{0,1000}\bstart/,
  /zookeeper-server-start/,
  /zookeeper\.server\.[\w.]{0,100}Main\b/,
  /\bpulsar zookeeper\b/,
  /\bstart-zk\.sh/,
  /(?:^| )StartZookeeper\b/,
];
const KEEPER_COMMAND = /(?:^|bin\/)clickhouse[- ]keeper(?: |$)/;
/** The commands and options of a server that is part of another program. A client has the same libraries. */
const OTHER_SERVERS = [KEEPER_COMMAND, / -DzkRun(?!=false)/, / -Dsolr\.zookeeper\.server\.enabled=true/];
const KEEPER_PORT = 9181;
/** A standalone server takes a port and a folder instead of a file. */
const PORT_AND_FOLDER = /zookeeper\.server\.[\w.]{0,100}Main (\d+) ['"]?([^\s'";]+)/;
/** The images of Confluent and Debezium start each of their programs with the same command. */
const VENDOR_LAUNCHER = /\/etc\/confluent\/docker\/(?:run|launch)\b|^(?=\S*entrypoint)\S* start$/;
const BITNAMI_LAUNCHER = /(?:^| |\/zookeeper)\/run\.sh\b/;
const CONFIG_ARGUMENT = /\s['"]?([^\s'"=]+\.(?:cfg|properties|conf))\b/;
/** The other ways to name a configuration, which only the running process shows. */
const INDIRECT_CONFIG = /--config\b|ZOOCFG|\$/;

/** What a container runs. It can be predicted for one that does not exist yet. */
export type ContainerLaunch = Pick<ContainerDetails, 'image' | 'entrypoint' | 'command' | 'env' | 'declaredPorts'>;

const commandLineOf = ({ entrypoint = [], command }: ContainerLaunch): string => [...entrypoint, ...command].join(' ');

/** Whether a listed container is worth an inspection, although the user has not named it. */
export function mentionsZooKeeper({ name, image, exposedPorts }: ContainerSummary): boolean {
  return /zoo|zk/i.test(`${name} ${image}`) || exposedPorts.some(({ port }) => port === DEFAULT_CLIENT_PORT);
}

/** Whether the image is made for a server. The container may still run something else, such as zkCli.sh. */
export function hasServerImage(container: ContainerLaunch): boolean {
  return findImageConfig(container) !== undefined || /zookeeper(?:[:@][^/]*)?$/.test(container.image);
}

export function startsServer(container: ContainerLaunch): boolean {
  const line = commandLineOf(container);
  if (container.env['BITNAMI_APP_NAME'] === 'zookeeper' && BITNAMI_LAUNCHER.test(line)) return true;
  return LAUNCHERS.some((launcher) => launcher.test(line)) || (hasServerImage(container) && VENDOR_LAUNCHER.test(line));
}

/** Whether the command line of a process is that of any kind of server. */
export const isServerCommand = (line: string): boolean =>
  [...LAUNCHERS, ...OTHER_SERVERS].some((sign) => sign.test(line));

/** Keeper's image has an entrypoint, but no command. */
export function startsKeeper(container: ContainerLaunch): boolean {
  const { image, declaredPorts, command } = container;
  const line = commandLineOf(container);
  if (KEEPER_COMMAND.test(line) || KEEPER_COMMAND.test(command.join(' '))) return true;
  const hasPort = /keeper|clickhouse/.test(image) && declaredPorts.some(({ port }) => port === KEEPER_PORT);
  return (hasPort || image.includes('clickhouse-keeper')) && /^(?=\S*entrypoint)\S*(?: --.*)?$/.test(line);
}

/** Whether a container starts a server that is part of another program. */
export const startsOtherServer = (container: ContainerLaunch): boolean =>
  startsKeeper(container) || OTHER_SERVERS.some((sign) => sign.test(commandLineOf(container)));

/** Returns the path of the configuration file, if the container's settings leave no doubt about it. */
export function findConfigFile(container: ContainerDetails): string | undefined {
  if (!startsServer(container)) return undefined;
  const line = commandLineOf(container);
  const argument = findConfigArgument(container);
  if (argument !== undefined) return posix.isAbsolute(argument) && !argument.includes('$') ? argument : undefined;
  return INDIRECT_CONFIG.test(line) || PORT_AND_FOLDER.test(line) ? undefined : findImageConfig(container);
}

/** Returns the file that the command passes to its server. The path may be relative. */
export function findConfigArgument(container: ContainerDetails): string | undefined {
  const line = commandLineOf(container);
  // A script may write or copy other files before it starts the server.
  const start = Math.max(0, ...LAUNCHERS.map((launcher) => line.search(launcher)));
  return CONFIG_ARGUMENT.exec(line.slice(start))?.[1];
}

/** Returns the settings of a server that gets them as arguments. */
export function findArgumentSettings(container: ContainerDetails): Map<string, string> | undefined {
  const [, clientPort, dataDir] = PORT_AND_FOLDER.exec(commandLineOf(container)) ?? [];
  return clientPort && dataDir ? new Map(Object.entries({ clientPort, dataDir })) : undefined;
}

/** Returns the folder in which the command starts its server. A start script may change it again. */
export function findWorkingFolder(container: ContainerDetails): string {
  const changes = commandLineOf(container).matchAll(/\bcd ['"]?([^\s'";&$]+)/g);
  return posix.resolve('/', container.workingFolder ?? '', ...Array.from(changes, ([, folder = '']) => folder));
}

/** Derived images inherit these variables, whatever their name. */
export function findImageConfig({ env }: ContainerLaunch): string | undefined {
  if (env['BITNAMI_APP_NAME'] === 'zookeeper') return '/opt/bitnami/zookeeper/conf/zoo.cfg';
  if (env['COMPONENT'] === 'zookeeper') return '/etc/kafka/zookeeper.properties';
  return env['ZOOCFGDIR'] ? posix.join(env['ZOOCFGDIR'], env['ZOOCFG'] ?? 'zoo.cfg') : undefined;
}
