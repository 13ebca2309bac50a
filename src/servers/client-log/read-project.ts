/** Reads the recent logs of the containers that share a compose project with the servers. */
import { COMPOSE_LABEL, isOneOff, readLogHead, type ContainerDetails, type Engine } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { toLogTime } from '../../runtime/text/log-time.js';
import { listSecrets } from '../../runtime/text/application-secrets.js';
import {
  ContainerAccess,
  inspectAll,
  RAISE_TIMEOUT,
  requireAvailable,
  startsServer,
  Unavailable,
  type ServerLog,
  type ServerRuntime,
} from '../access/index.js';
import { analyzeLog } from '../server-log/index.js';
import { analyzeClientLog, type ClientAnalysis } from './analyze.js';
import { isClientEntry } from './classify.js';
import { withLibraryFrames } from './frames.js';

export interface ProjectContainer {
  readonly runtime: ServerRuntime;
  /** It is undefined for a server, and if no recent line is about ZooKeeper. */
  readonly log: ClientAnalysis | Unavailable | undefined;
  /** The start of a client's last run, if the recent lines do not reach back to it. */
  readonly start?: ClientAnalysis;
}

type ClientLogs = Omit<ProjectContainer, 'runtime'>;

export interface ProjectLogs {
  /** The time by the engine's clock, which also times the lines. */
  readonly nowMs: number;
  readonly containers: readonly ProjectContainer[];
  /** The names of the containers and services of others on the project's networks, whether they run or not. */
  readonly otherNames?: readonly string[];
  /** Why the containers could not be listed. */
  readonly error?: string;
}

interface ProjectRequest {
  readonly project: string;
  /** The names of the containers to leave out. */
  readonly servers: readonly string[];
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

const MAX_RUNNING_LINES = 300;
/** A broker logs hundreds of lines for each start. */
const MAX_FAILED_LINES = 2000;
/** A container that has run for this long has overcome the failures of its earlier runs. */
const SETTLED_MS = 300_000;
/** How far the times that the engine records for a start and an exit may be from those of the process. */
export const START_TOLERANCE_MS = 3000;
const CONCURRENT_READS = 4;

export const readProjectLogs = (engine: Engine, request: ProjectRequest): Promise<ProjectLogs> =>
  readContainers(engine, request).catch((error: unknown) => ({ nowMs: NaN, containers: [], error: messageOf(error) }));

async function readContainers(engine: Engine, request: ProjectRequest): Promise<ProjectLogs> {
  const all = await engine.listContainers({});
  const listed = all.filter(({ labels }) => labels[COMPOSE_LABEL.project] === request.project);
  const others = listed.filter(({ name, labels }) => !isOneOff(labels) && !request.servers.includes(name));
  const [details, nowMs] = await Promise.all([inspectAll(engine, others), engine.readClock()]);
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(request.limitMs)]);
  const pool = new WorkPool(CONCURRENT_READS);
  // If the time runs out, the containers that have failed were read first.
  details.sort((a, b) => Number(hasFailed(b, nowMs)) - Number(hasFailed(a, nowMs)) || (a.name < b.name ? -1 : 1));
  const readings = details.map(async (container) => {
    const access = new ContainerAccess(engine, container);
    const logs = mayBeClient(container)
      ? await pool.run(() => readClient(engine, container, nowMs, signal))
      : { log: undefined };
    return { runtime: requireAvailable(await access.readRuntime()), ...logs };
  });
  const networks = new Set(listed.flatMap((container) => container.networks.map(({ name }) => name)));
  const otherNames = all
    .filter((container) => !listed.includes(container) && container.networks.some(({ name }) => networks.has(name)))
    .flatMap(({ name, labels }) => [name, labels[COMPOSE_LABEL.service] ?? name]);
  return { nowMs, otherNames, containers: await Promise.all(readings) };
}

function mayBeClient(container: ContainerDetails): boolean {
  const hasCompleted = container.state === 'exited' && container.exitCode === 0;
  return container.startedAt !== null && !hasCompleted && !startsServer(container);
}

const startOf = ({ startedAt }: ContainerDetails): number => Date.parse(startedAt ?? '');

const hasFailed = (container: ContainerDetails, nowMs: number): boolean =>
  container.state !== 'running' || (container.restarts > 0 && nowMs - startOf(container) < SETTLED_MS);

async function readClient(
  engine: Engine,
  container: ContainerDetails,
  nowMs: number,
  signal: AbortSignal,
): Promise<ClientLogs> {
  const isFailing = hasFailed(container, nowMs);
  const tail = isFailing ? MAX_FAILED_LINES : MAX_RUNNING_LINES;
  const needsEarlierRuns = isFailing && container.restarts > 0;
  const since = needsEarlierRuns ? undefined : toLogTime(startOf(container) - START_TOLERANCE_MS);
  const recent = await new ContainerAccess(engine, container).readLog({ tail, since, signal });
  if (signal.aborted) return { log: new Unavailable('its log was not read in time', { fix: RAISE_TIMEOUT }) };
  if (recent instanceof Unavailable) return { log: recent };
  const log = analyzeLines(recent.lines, container);
  // The start shows the first session, and Solr reports lost data only there.
  const needsStart = recent.lines.length >= tail && (Boolean(log?.problems.length) || hasConnectionString(container));
  if (!needsStart) return { log };
  return { log, start: analyzeLines(await readLogHead(engine, container, signal), container) };
}

const hasConnectionString = ({ env, command }: ContainerDetails): boolean =>
  [...Object.keys(env), ...command].some((word) => /zookeeper|zk[_-]?host|:2181\b/i.test(word));

function analyzeLines(lines: ServerLog['lines'], container: ContainerDetails): ClientAnalysis | undefined {
  // Parsing costs much more than this search, and most containers are no clients.
  if (!lines.some(({ line }) => isClientEntry({ text: line, message: line }))) return undefined;
  const { entries } = analyzeLog(lines, { secrets: listSecrets(container) });
  return analyzeClientLog(withLibraryFrames(entries, lines));
}
