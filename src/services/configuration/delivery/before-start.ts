/**
 * Delivers the files of `containers run --config` to containers before they start. A replica gets the same records and
 * stored settings as from `config sync --service`, so that later deliveries and rollouts need no special case.
 */
import { isDeepStrictEqual } from 'node:util';
import { isUp, type ContainerDetails, type ContainerSummary, type EngineIdentity } from '../../../engine/index.js';
import { hasCode, hasReason, ZkdError } from '../../../errors.js';
import type { StepObserver } from '../../../runtime/step-observer.js';
import { formatList } from '../../../runtime/text/plural.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { DeclaredOwner } from '../../../servers/sessions/index.js';
import type { Clients } from '../../registry/index.js';
import type { StartFile } from './start-files.js';
import { hasSecrets } from '../store/secrets.js';
import { readSources } from '../templates/sources.js';
import { notificationIdOf, type AfterDelivery } from './after-delivery.js';
import { readDeliveredPaths } from './delivered-paths.js';
import { writeRecord } from './delivery-records.js';
import {
  formatOf,
  keysSource,
  renderContent,
  sourcesRequestOf,
  type RenderedContent,
  type SourceRoots,
} from './delivery-source.js';
import { chooseFormat } from './earlier-deliveries.js';
import { copyDeliveredFiles } from './hand-over.js';
import { deliverIntoStoppedContainer } from './into-stopped-container.js';
import { describeRejection, readRejection, rejectionPath } from './rejections.js';
import { readStoredDeliveries, storeDelivery, type StoredDelivery } from './stored-deliveries.js';

export interface StartFilesRequest {
  /** Null for containers that belong to no service. */
  readonly service: string | null;
  readonly files: readonly StartFile[];
  readonly roots: SourceRoots;
  /** How later deliveries notify the program. By default, that stays as it is stored. */
  readonly after: AfterDelivery | undefined;
  readonly by: DeclaredOwner | null;
  readonly timeoutMs: number;
  /**
   * Whether the caller also delivers the files to the running containers. The files of containers without a service are
   * recorded only then, because a job gets no delivery.
   */
  readonly isDelivered?: boolean;
}

interface StartFilesContext extends Clients {
  readonly signal: AbortSignal;
  readonly observer: Pick<StepObserver, 'warn'>;
}

interface PlannedFile extends Omit<StoredDelivery, 'service' | 'at'> {
  readonly content: RenderedContent;
  readonly isSecret: boolean;
}

export interface StartFilesPlan {
  readonly request: StartFilesRequest;
  readonly files: readonly PlannedFile[];
  /** The replica whose files a new one gets, because a delivery of the current keys has failed. */
  readonly template: ContainerSummary | undefined;
  readonly replicas: readonly ContainerSummary[];
  readonly identity: EngineIdentity;
  readonly context: StartFilesContext;
}

/**
 * Creates the content of the files, and changes nothing. `replicas` are the service's existing containers. Rejects with
 * `not-found` if a prefix has no keys.
 */
export async function planStartFiles(
  request: StartFilesRequest,
  replicas: readonly ContainerSummary[],
  context: StartFilesContext,
): Promise<StartFilesPlan> {
  const { engine } = context;
  const { service } = request;
  const identity = await engine.identify();
  const stored = await readStoredDeliveries(engine, service ?? '', replicas);
  const files: PlannedFile[] = [];
  let template: ContainerSummary | undefined;
  for (const file of request.files) {
    const earlier = stored.get(file.path);
    const planned = await planFile(file, earlier, request, context);
    const outdated = await selectWithOtherVersion(replicas, planned, context);
    const isRejected = outdated.length > 0 && (await warnIfRejected(planned, identity, request, context));
    if (isRejected) template = outdated[0];
    else files.push(planned);
    if (request.isDelivered) continue;
    if (!isRejected) warnAboutRunning(planned, outdated, request, context);
    if (earlier && !replicas.some((replica) => !isUp(replica))) warnAboutSignal(planned, earlier, context);
  }
  return { request, files, template, replicas, identity, context };
}

/** Writes the files into a container that is not running. */
export async function writeStartFiles(plan: StartFilesPlan, containerId: string): Promise<void> {
  const { request, files, template, replicas, identity, context } = plan;
  const container = await context.engine.findContainer(containerId);
  if (!container) throw new ZkdError('not-found', 'A container was removed before it got its files');
  // Another process that runs the same command has started it.
  if (isUp(container)) return;
  if (template && container.state === 'created')
    await copyDeliveredFiles(context, identity, { container: template, replicas }, container);
  for (const file of files) {
    await writeFile(container, file, request, context);
    await recordFile(container, file, identity, request, context);
  }
}

/** Renders a file. It keeps the format, the owner and the notification of the service's last delivery. */
async function planFile(
  { prefix, path }: StartFile,
  earlier: StoredDelivery | undefined,
  { roots, after }: StartFilesRequest,
  { session, signal }: StartFilesContext,
): Promise<PlannedFile> {
  const source = keysSource([prefix], chooseFormat(path, earlier && formatOf(earlier.source)));
  const sources = await readSources(session, sourcesRequestOf(source, roots), signal);
  return {
    path,
    root: roots.root,
    source,
    owner: earlier?.owner ?? {},
    after: after ?? earlier?.after ?? { kind: 'nothing' },
    content: await renderContent(source, sources, signal),
    isSecret: await hasSecrets(session, sources.configuration),
  };
}

async function selectWithOtherVersion(
  replicas: readonly ContainerSummary[],
  { path, content }: PlannedFile,
  { engine }: StartFilesContext,
): Promise<ContainerSummary[]> {
  const lists = await Promise.all(replicas.map(({ id }) => readDeliveredPaths(engine, id)));
  return replicas.filter((_, index) => (lists[index]?.get(path)?.version ?? content.version) !== content.version);
}

/** Returns whether a delivery of this content has failed. It must not reach the service through a new replica. */
async function warnIfRejected(
  { path, content }: PlannedFile,
  engine: EngineIdentity,
  { service, roots: { registry } }: StartFilesRequest,
  { session, observer }: StartFilesContext,
): Promise<boolean> {
  const rejection = await readRejection(session, rejectionPath({ engine, container: '', path, service, registry }));
  if (rejection?.version !== content.version) return false;
  observer.warn(
    `The replicas get the last delivered ${path}, because the current keys were ${describeRejection(rejection)}`,
  );
  return true;
}

function warnAboutRunning(
  { path }: PlannedFile,
  outdated: readonly ContainerSummary[],
  { service }: StartFilesRequest,
  { observer }: StartFilesContext,
): void {
  const names = outdated.filter(isUp).map(({ name }) => name);
  if (service === null || names.length === 0) return;
  const sync = cmd`zkd config sync --service ${service} --path ${path}`;
  observer.warn(advice`${path} is out of date in ${formatList(names.sort())}. To update it: ${sync}`);
}

function warnAboutSignal({ path, after }: PlannedFile, earlier: StoredDelivery, { observer }: StartFilesContext): void {
  if (after.kind !== 'signal' || isDeepStrictEqual(after, earlier.after)) return;
  const sync = cmd`zkd config sync --service ${earlier.service} --path ${path} --signal ${after.signal}`;
  observer.warn(advice`The running replicas have stored another way to reload ${path}. To change it: ${sync}`);
}

async function writeFile(
  { id, name }: ContainerDetails,
  { path, content, owner, isSecret }: PlannedFile,
  { service, timeoutMs }: StartFilesRequest,
  { engine, signal }: StartFilesContext,
): Promise<void> {
  const delivery = {
    container: id,
    paths: [path],
    content: content.bytes,
    owner,
    after: { kind: 'nothing' },
    timeoutMs,
    isServiceInstance: service !== null,
    isOutOfService: true,
    isSecret,
    hasApplied: () => false,
    signal,
  } as const;
  try {
    await deliverIntoStoppedContainer(engine, delivery, true);
  } catch (error) {
    if (!(error instanceof ZkdError) || !hasCode(error, 'failure', 'usage')) throw error;
    const subject = `Cannot write ${path} to container "${name}"`;
    if (!hasReason(error, 'unknown-user')) throw error.with({ message: `${subject}: ${error.message}` });
    const message = `${subject}: the file has secret keys, and the container's user is not in its /etc/passwd`;
    throw error.with({ message, suggestions: ['--user UID:GID'] });
  }
}

async function recordFile(
  container: ContainerDetails,
  file: PlannedFile,
  identity: EngineIdentity,
  { service, roots, by, isDelivered }: StartFilesRequest,
  { engine, session }: StartFilesContext,
): Promise<void> {
  if (service === null && !isDelivered) return;
  const { path, source, isSecret, content, after } = file;
  if (service !== null) await storeDelivery(engine, container, { ...file, service });
  // The program reads the file when it starts, so the same delivery need not notify it.
  const told = after.kind === 'command' ? null : notificationIdOf(after);
  const at = new Date().toISOString();
  const applied = { version: content.version, format: formatOf(source), at, containerId: container.id, told, by };
  const record = { engine: identity, container: container.name, path, service, isSecret, ...roots, source, applied };
  await writeRecord(session, record, { isNew: true });
}
