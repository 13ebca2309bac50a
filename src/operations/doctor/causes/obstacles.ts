/** Finds what would keep a stopped server from starting. What zkd could not check is not blamed. Pure. */
import { formatList } from '../../../runtime/text/plural.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { ProcessFacts, ServerRuntime } from '../../../servers/access/index.js';
import { groupServerMessages } from '../../../servers/server-log/catalog/index.js';
import { quoteLog, type LogFinding } from '../../../servers/server-log/index.js';
import { hostOf } from '../../../servers/sessions/index.js';
import { isWildcardHost, type ServerAddress } from '../../../zookeeper/index.js';
import { labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findStorage } from '../storage.js';
import { findDataFolders } from '../checks/set-aside.js';

interface Obstacle {
  readonly cause: string;
  readonly fix: Suggestion;
  /** What a start would log. */
  readonly kind?: LogFinding['kind'];
}

const ANY_HOST = '0.0.0.0';

export function listContainerObstacles(server: ServerFacts): Obstacle[] {
  const { takenPorts = [], deniedFolders = [] } = server.containerStart ?? {};
  const name = labelOf(server);
  const ports = takenPorts.map(({ port, holder }) => ({
    cause: `the container ${holder} now has the port ${port} of ${name}`,
    fix: `Stop ${holder} if you do not need it, or give it another port`,
  }));
  const cause = `the user of ${name} cannot write to ${formatList(deniedFolders)}`;
  const fixes = deniedFolders.length > 0 ? (suggestOwnership(server) ?? []) : [];
  return [...ports, ...fixes.map((fix): Obstacle => ({ kind: 'permissions', cause, fix }))];
}

/** Lists the obstacles on a host. */
export const listObstacles = (server: ServerFacts): Obstacle[] =>
  [findStalePidFile, findMissingJava, findDeniedData, findDeniedPaths, findMissingId, findTakenPorts].flatMap((find) =>
    find(server),
  );

function findStalePidFile({ name, processFacts }: ServerFacts): Obstacle[] {
  const file = processFacts?.stalePidFile;
  if (file === undefined) return [];
  const cause = 'its pid file names another process, so zkServer.sh reports "already running"';
  const fix = advice`Do not run "zkServer.sh stop", which would end that process. On ${hostOf(name)}, run: ${cmd`rm ${file}`}`;
  return [{ cause, fix }];
}

/** A service may have other variables than the shell, so a shell without Java proves nothing by itself. */
function findMissingJava({ name, processFacts, startFacts, log }: ServerFacts): Obstacle[] {
  if (!processFacts?.isJavaMissing || startFacts?.removedJava === undefined) return [];
  if (log && groupServerMessages(log).some(({ nature, isRecent }) => nature === 'cause' && isRecent)) return [];
  const cause = `Java is likely missing, because ${quoteLog(startFacts.removedJava)} of its last run no longer has it`;
  return [{ cause, fix: `Unless its service has another Java, install Java on ${hostOf(name)} or correct JAVA_HOME` }];
}

function findDeniedPaths({ name, startFacts }: ServerFacts): Obstacle[] {
  const { user = '', denials = [], deniedFolders = [], ranAsRoot } = startFacts ?? {};
  return [...new Set(denials.map(({ permission }) => permission))].map((permission) => {
    const paths = formatList(denials.filter((denial) => denial.permission === permission).map(({ path }) => path));
    const origin = ranAsRoot && deniedFolders.length === 0 ? 'its last run has left files of root, and ' : '';
    const cause = `${origin}its user ${user} has no ${permission} permission for ${paths}`;
    const fix = `On ${hostOf(name)}, give the user ${user} ${permission} permission for ${paths}`;
    return { kind: 'permissions', cause, fix };
  });
}

function findDeniedData({ name, startFacts }: ServerFacts): Obstacle[] {
  const { user = '', deniedFolders = [], ranAsRoot } = startFacts ?? {};
  if (deniedFolders.length === 0) return [];
  // With the slash, both programs follow a folder that is a link.
  const paths = deniedFolders.map((folder) => `${folder}/`);
  const commands = advice`${cmd`chown -R ${user} ${paths}`} && ${cmd`chmod -R u+rwX ${paths}`}`;
  const files = `the files in ${formatList(deniedFolders)}`;
  const cause = ranAsRoot
    ? `it last ran as root, so root owns ${files}, and the user ${user} cannot start it`
    : `its user ${user} cannot read and write ${files}`;
  const fix = advice`Unless the disk is mounted read-only, run as root on ${hostOf(name)}: ${commands}`;
  return [{ kind: 'permissions', cause, fix }];
}

/** A standalone server needs no id. */
function findMissingId({ name, startFacts, processFacts }: ServerFacts): Obstacle[] {
  if (!startFacts?.isMyIdMissing || !processFacts || processFacts.members.size <= 1) return [];
  const [folder] = processFacts.dataFolders;
  const fix = `On ${hostOf(name)}, check that the disk of ${folder} is mounted. If it is, write the N of its own server.N line to ${folder}/myid`;
  return [{ kind: 'myid-missing', cause: `${folder} has no file myid`, fix }];
}

function findTakenPorts({ name, startFacts, processFacts }: ServerFacts): Obstacle[] {
  if (!startFacts?.seesAllProcesses || !processFacts) return [];
  const taken = listOwnSockets(processFacts).filter((own) =>
    processFacts.listeningSockets.some((other) => areInConflict(own, other)),
  );
  return taken.map(({ port }) => ({
    kind: 'port-in-use',
    cause: `another program listens on its port ${port}`,
    fix: advice`Stop or move the program on port ${String(port)}. To find it, run as root on ${hostOf(name)}: ${cmd`ss -ltnp sport = :${port}`}`,
  }));
}

/** The AdminServer is left out, because the options of the service may move or disable it. */
function listOwnSockets({ settings, members, myId = NaN }: ProcessFacts): ServerAddress[] {
  const line = members.get(myId);
  const clientHost = settings.get('clientPortAddress') ?? line?.clientHost ?? ANY_HOST;
  const client = { host: clientHost, port: Number(settings.get('clientPort') ?? line?.clientPort) };
  if (line?.host === undefined || members.size <= 1) return [client];
  const host = settings.get('quorumListenOnAllIPs') === 'true' ? ANY_HOST : line.host;
  return [client, ...[line.quorumPort, line.electionPort].map((port) => ({ host, port: Number(port) }))];
}

const isWildcard = ({ host }: ServerAddress): boolean => isWildcardHost(host.replaceAll(/[[\]]/g, ''));

const areInConflict = (a: ServerAddress, b: ServerAddress): boolean =>
  a.port === b.port && (a.host === b.host || isWildcard(a) || isWildcard(b));

const ROOT_USER = /^(?:root|0)?(?::|$)/;
const OFFICIAL_IMAGE_USER = 'zookeeper';

/** Returns the user as which a container runs its server. An image that starts as root may switch to any user. */
function findServerUser({ container, env }: ServerRuntime): string | undefined {
  const user = container?.user ?? '';
  if (!ROOT_USER.test(user)) return user;
  return env['ZOO_CONF_DIR'] ? OFFICIAL_IMAGE_USER : undefined;
}

/** Suggests giving the data to the user of a container. Returns undefined without that user or a mounted folder. */
export function suggestOwnership(server: ServerFacts): Suggestion[] | undefined {
  const { runtime } = server;
  const folders = findDataFolders(server);
  const user = runtime && findServerUser(runtime);
  if (!runtime?.container || !folders || user === undefined) return undefined;
  // Another container does not see the server's own layer.
  const mounted = folders.filter((folder) => findStorage(server, folder).mountPoint !== undefined);
  if (mounted.length === 0) return undefined;
  const options = ['--volumes-from', runtime.name, '--entrypoint', 'sh', runtime.container.image];
  const repair = [cmd`chown -R ${user} ${mounted}`, cmd`chmod -R u+rwX ${mounted}`].join(' && ');
  const chown = cmd`docker run --rm --user 0 ${options} -c ${repair}`;
  return [advice`Unless a volume is mounted read-only, give the data to the server's user: ${chown}`];
}
