/** Starts the ZooKeeper that a compose file has: its managed ensemble, or its own service. */
import { bringUp, imageOf, rejectNewMisreadValues, type UpContext, type UpRequest } from '../../cluster/index.js';
import { isUp } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { withDowngradeBackup } from '../../operations/backup/guard-downgrade/index.js';
import { retryWhile } from '../../runtime/async/retry-until.js';
import type { ChangeOptions } from '../../runtime/change.js';
import { requireConsent, type Question } from '../../runtime/consent.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { step } from '../../runtime/step-observer.js';
import {
  observeProject,
  type Compose,
  type ObservedProject,
  type Project,
} from '../../services/compose/project/index.js';
import {
  awaitsImport,
  buildEnsembleRequest,
  clearImportMark,
  createDefaultNetwork,
  emptyEnsembleQuestion,
  findDefaultNetwork,
  findDisconnectedServers,
  findOldServers,
  findOwnEnsemble,
  hasReturnedServer,
  listUnusedVolumes,
  markForImport,
  planOwnService,
  releaseAlias,
} from '../../services/compose/zookeeper/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

export interface ZooKeeperStart {
  /** What was done, or would be in a dry run. */
  readonly steps: string[];
  readonly changed: boolean;
  /** It can be false only in a dry run. */
  readonly isServing: boolean;
  /** The services of the file's own ZooKeeper that the user still has to recreate. */
  readonly outdated?: readonly string[];
}

export interface StartContext extends UpContext {
  readonly project: Project;
  readonly compose: Compose;
  readonly options: ChangeOptions;
  readonly timeoutMs: number;
  readonly pull: UpRequest['pull'];
  /** Returns compose for the same project with another file. */
  readonly openFile: (file: string) => Compose;
  /** Opens a session with the project's ZooKeeper. */
  readonly connect: (timeoutMs?: number) => Promise<ZooKeeperSession>;
}

const ATTEMPT_MS = 3000;
const RETRY_INTERVAL_MS = 200;

const isStarting = (error: unknown): boolean => hasCode(error, 'zookeeper-unavailable') || hasCode(error, 'not-found');

/** Returns a session for a dry run, if ZooKeeper serves. */
const tryToConnect = ({ connect }: StartContext): Promise<ZooKeeperSession | undefined> =>
  connect(ATTEMPT_MS).catch(ignoreError('A dry run also works without ZooKeeper', { only: isStarting }));

export async function startOwnService(services: readonly string[], context: StartContext): Promise<ZooKeeperStart> {
  const { project, compose, engine, observer, options, signal, timeoutMs } = context;
  const observed = await observeProject(project, engine);
  const { stopped, outdated, warnings } = await planOwnService(services, { project, compose, observed, engine });
  for (const warning of warnings) observer.warn(warning);
  const reconnections = await reconnectServers(services, observed, context);
  const steps = [...reconnections, ...stopped.map((service) => `start the ZooKeeper service ${service}`)];
  const changed = steps.length > 0;
  if (options.dryRun) {
    const isServing = stopped.length < services.length && (await tryToConnect(context)) !== undefined;
    return { steps, changed, isServing, outdated };
  }
  const start = (): Promise<void> =>
    compose.run(['up', '--detach', '--no-recreate', '--remove-orphans=false', ...stopped]);
  if (stopped.length > 0) await step(context, `start ${stopped.join(', ')}`, start);
  const wait = (): Promise<ZooKeeperSession> =>
    retryWhile(isStarting, () => context.connect(ATTEMPT_MS), { timeoutMs, signal, intervalMs: RETRY_INTERVAL_MS });
  await (changed ? step(context, 'wait until ZooKeeper serves', wait) : wait());
  return { steps, changed, isServing: true, outdated };
}

/** Undoes `releaseAlias` for a file that has its ZooKeeper service again. Returns the steps. */
async function reconnectServers(
  services: readonly string[],
  observed: ObservedProject,
  { project, compose, engine, options, openFile }: StartContext,
): Promise<string[]> {
  const servers = findDisconnectedServers(services, project, observed);
  const steps = servers.map(({ container }) => `connect ${container.name} to network ${project.defaultNetwork}`);
  if (options.dryRun || servers.length === 0) return steps;
  if (!(await findDefaultNetwork(project, engine))) await createDefaultNetwork(compose, openFile);
  for (const { container, aliases } of servers)
    await engine.connectNetwork(project.defaultNetwork, container.id, aliases);
  return steps;
}

export async function startEnsemble(context: StartContext): Promise<ZooKeeperStart> {
  const { project, compose, engine, options, timeoutMs, pull } = context;
  const { dryRun, yes } = options;
  const request = buildEnsembleRequest(project, { timeoutMs, dryRun, yes, pull });
  const [existing, network] = await Promise.all([
    findOwnEnsemble(project, engine),
    findDefaultNetwork(project, engine),
    rejectNewMisreadValues(request, async () => engine),
  ]);
  const mayServe = existing?.hasRunningMembers === true;
  const isOutdated = existing !== undefined && !mayServe && (await hasReturnedServer(project, engine));
  const isConfirmed = (!existing || isOutdated) && (await retireOldServers(context));
  const networkSteps = network ? [] : [`create network ${project.defaultNetwork}`];
  // The members cannot be planned without their network, or while an old server has their host name.
  if (dryRun && (!network || !existing || isOutdated)) {
    const steps = [...networkSteps, `${existing ? 'start' : 'create'} ensemble ${request.name}`];
    return { steps, changed: true, isServing: false };
  }
  for (const name of networkSteps) await step(context, name, () => createDefaultNetwork(compose, context.openFile));
  const { plan, changed } = await withDowngradeBackup(bringUp, request, context, '.');
  const session = dryRun ? mayServe && (await tryToConnect(context)) : await context.connect();
  if (session && isConfirmed) await clearImportMark(session);
  else if (session && (isOutdated || (await awaitsImport(session))))
    await confirmEmptyEnsemble(request, session, context);
  return { steps: [...networkSteps, ...plan], changed: changed || !network, isServing: Boolean(session) };
}

/**
 * Running applications would reach a new ensemble at once, so the question then comes before its creation. Returns
 * whether it was asked.
 */
async function retireOldServers(context: StartContext): Promise<boolean> {
  const { project, compose, engine, options } = context;
  const observed = await observeProject(project, engine);
  const servers = findOldServers(project, observed);
  if (servers.length === 0) return false;
  const running = [...observed.containers.values()].flat().filter(isUp);
  const asksNow = running.length > 0 || options.dryRun;
  if (asksNow) await confirm(emptyEnsembleQuestion(project, { servers, volumes: [], running }, compose), context);
  if (!options.dryRun) await releaseAlias(project, servers, context);
  return asksNow;
}

/** The ensemble exists by now, so the user can import the old data into it. */
async function confirmEmptyEnsemble(
  request: UpRequest,
  session: ZooKeeperSession,
  context: StartContext,
): Promise<void> {
  const { project, compose, engine, options } = context;
  const servers = findOldServers(project, await observeProject(project, engine));
  const volumes = servers.length > 0 ? [] : await findDataVolumes(request, context);
  if (servers.length + volumes.length > 0) {
    if (!options.dryRun) await markForImport(session);
    await confirm(emptyEnsembleQuestion(project, { servers, volumes, running: [] }, compose), context);
  }
  if (!options.dryRun) await clearImportMark(session);
}

async function findDataVolumes({ name }: UpRequest, { project, engine }: StartContext): Promise<string[]> {
  const unused = await listUnusedVolumes(project, engine);
  if (unused.length === 0) return [];
  const [{ findVolumesWithData }, [member]] = await Promise.all([
    import('../../operations/data/index.js'),
    engine.listContainers({ 'zkd.cluster': name, 'zkd.member': true }),
  ]);
  return member ? findVolumesWithData(engine, imageOf(member), unused) : unused;
}

async function confirm(question: Question, { options, observer }: StartContext): Promise<void> {
  if (!options.dryRun) return requireConsent(options, question);
  observer.warn(`A real run asks: ${question.text}`);
}
