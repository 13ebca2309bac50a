/** Creates, starts and replaces the container of a balancer. A failed operation restores the previous state. */
import { canSetDnsOptions, DNS_OPTIONS, removeLeftBehind } from '../../cluster/index.js';
import {
  hasLostNetwork,
  isUp,
  startOnNetwork,
  type ContainerSummary,
  type Engine,
  type Labels,
} from '../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { chooseImage, type ImageRequest } from '../../engine/images/index.js';
import { rollBack } from '../../runtime/rollback.js';
import { unknownLabels } from '../../runtime/stored-format.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { waitForHaproxy } from './wait-for-haproxy.js';
import { otherHostError } from './choose-port.js';
import { balancerContainer, balancerFiles, type BalancerFiles } from './container-spec.js';
import { aliasesOf, DEFAULT_IMAGE, IMAGE_VERSION_LABEL, LABEL, successorName } from './model/names.js';
import { findSuccessor, readCertificate, readFiles, type Balancer } from './observe.js';
import { formatPublication, readLiveSettings, type CreationSettings } from './model/settings.js';
import type { UpContext, UpRequest } from './up-request.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** How long the old container may take to finish its open requests when it is replaced. */
const STOP_TIMEOUT_MS = 5000;

export interface DesiredBalancer extends BalancerFiles {
  readonly name: string;
  /** The default name, by which clients also reach a balancer that has a fallback name. */
  readonly alias?: string;
  readonly creation: CreationSettings;
  /** The labels of a temporary ensemble or of a newer zkd. A replacement copies them from the old container. */
  readonly retainedLabels?: Labels;
  /** The container of a removed temporary ensemble that still has the name. */
  readonly leftBehind?: ContainerSummary;
}

/** Creates and starts the container, and returns its id. Removes it again on failure or interruption. */
export async function createBalancer(
  { leftBehind, ...desired }: DesiredBalancer,
  request: UpRequest,
  context: UpContext,
): Promise<string> {
  const imageId = await chooseImageId(desired.creation.image, request, context);
  if (leftBehind) await removeLeftBehind(leftBehind, context);
  return createFromImage(imageId, { ...desired, retainedLabels: request.dependentLabels }, request, context);
}

async function createFromImage(
  imageId: string,
  { name, alias, creation, retainedLabels, ...files }: DesiredBalancer,
  request: UpRequest,
  { engine, signal }: UpContext,
): Promise<string> {
  signal.throwIfAborted();
  const spec = balancerContainer(name, creation, imageId, alias);
  const dnsOptions = creation.network !== 'bridge' && (await canSetDnsOptions(engine)) ? DNS_OPTIONS : undefined;
  const id = await engine.createContainer({ ...spec, dnsOptions, labels: { ...retainedLabels, ...spec.labels } });
  try {
    await engine.writeFiles(id, balancerFiles(files));
    signal.throwIfAborted();
    await explainPortFailure(engine.startContainer(id), creation);
    await waitForHaproxy(engine, name, id, { timeoutMs: request.timeoutMs, signal }, files.configuration);
    return id;
  } catch (error) {
    throw await rollBack(error, [
      {
        description: `remove container ${name}`,
        suggestions: [cmd`zkd lb rm ${name} --force`],
        run: () => removeIfPresent(engine, id),
      },
    ]);
  }
}

async function removeIfPresent(engine: Engine, id: string): Promise<void> {
  await engine
    .removeContainer(id, { force: true, anonymousVolumes: true })
    .catch(
      ignoreError('The container has already been removed', { only: (error) => hasReason(error, 'no-such-container') }),
    );
}

export function imageRequest(
  desired: string,
  { explicit, pull }: Pick<UpRequest, 'explicit' | 'pull'>,
  { signal, observer }: UpContext,
): ImageRequest {
  return {
    // An image from an earlier `lb up` counts as explicit, so that it is not replaced by a fallback image.
    explicitImage: explicit.image ?? (desired === DEFAULT_IMAGE ? undefined : desired),
    preset: { reference: DEFAULT_IMAGE, repositories: ['zkd/haproxy'], versionLabel: IMAGE_VERSION_LABEL },
    pull,
    signal,
    observer,
    suggestions: ['Run the same command with --image REFERENCE'],
  };
}

async function chooseImageId(desired: string, request: UpRequest, context: UpContext): Promise<string> {
  const { id } = await chooseImage(context.engine, imageRequest(desired, request, context));
  return id;
}

/** Starts a balancer that is not running. If HAProxy fails to start, restores the container's previous files. */
export async function resumeBalancer(
  existing: Balancer,
  desired: DesiredBalancer,
  { timeoutMs }: UpRequest,
  { engine, signal }: UpContext,
): Promise<void> {
  const { name, container, creation } = existing;
  const { id } = container;
  const aliases = aliasesOf(name, creation);
  const waitForStart = () => waitForHaproxy(engine, name, id, { timeoutMs, signal }, desired.configuration);
  if (container.state === 'paused') {
    await engine.unpauseContainer(id);
    if (hasLostNetwork(container, creation.network)) await engine.connectNetwork(creation.network, id, aliases);
    return waitForStart();
  }
  const [configuration, memory] = await readFiles(engine, existing);
  // In a crash loop, the engine waits longer before each restart. Stopping and starting the container skips that wait.
  const isCrashLooping = container.state === 'restarting';
  try {
    if (isCrashLooping) await engine.stopContainer(id, { timeoutMs: STOP_TIMEOUT_MS });
    // Write the files again: they may be the reason why the container stopped.
    await engine.writeFiles(id, balancerFiles(desired));
    if (isCrashLooping || !isUp(container))
      await explainPortFailure(startOnNetwork(engine, id, creation.network, aliases), creation);
    await waitForStart();
  } catch (error) {
    const undo = async (): Promise<void> => {
      if (!isUp(container)) await engine.stopContainer(id, { timeoutMs: STOP_TIMEOUT_MS });
      // The engine cannot delete files. So if the previous configuration does not use the new certificate, the file
      // with its private key is overwritten with an empty one.
      const added = desired.certificate;
      const certificate = added && !configuration.includes(added.summary.file) ? { ...added, pem: '' } : undefined;
      await engine.writeFiles(id, balancerFiles({ configuration, memory, certificate }));
    };
    throw await rollBack(error, [{ description: `restore the configuration of container ${name}`, run: undo }]);
  }
}

/** Connects a running balancer to its network again. The engine then also publishes its port again. */
export async function reconnectBalancer(
  { name, container: { id }, creation }: Balancer,
  { timeoutMs }: UpRequest,
  { engine, signal }: UpContext,
): Promise<void> {
  await explainPortFailure(engine.connectNetwork(creation.network, id, aliasesOf(name, creation)), creation);
  await waitForHaproxy(engine, name, id, { timeoutMs, signal });
}

/** Waits for an engine call that publishes the balancer's port, and explains the errors that concern the port. */
async function explainPortFailure(call: Promise<void>, { publish }: CreationSettings): Promise<void> {
  try {
    await call;
  } catch (error) {
    if (publish && /cannot assign requested address/i.test(messageOf(error)))
      throw otherHostError(publish.address, publish.port, error);
    if (!hasReason(error, 'port-taken') || !publish) throw error;
    throw new ZkdError('conflict', `Port ${formatPublication(publish)} is already in use`, {
      cause: error,
      suggestions: ['Run the same command with a different --publish'],
      details: { reason: 'port-taken', address: publish.address, port: publish.port },
    });
  }
}

/**
 * Replaces a balancer's container and returns the new container's id. If both containers publish the same port, the old
 * one must be stopped before the new one starts. In that case, a trial container without a published port first
 * verifies that HAProxy starts. If the ports differ, the old container is stopped as soon as the new one responds.
 * In-flight requests get time to finish.
 */
export async function replaceBalancer(
  old: Balancer,
  desired: DesiredBalancer,
  request: UpRequest,
  context: UpContext,
): Promise<string> {
  const { engine } = context;
  const before = old.creation.publish;
  const after = desired.creation.publish;
  const isPortShared = before !== null && before.port === after?.port;
  const wasUp = isUp(old.container);
  const retainedLabels = unknownLabels(old.container.labels, Object.values(LABEL));
  const imageId = await chooseImageId(desired.creation.image, request, context);
  const currentCertificate = readLiveSettings(desired.configuration).certificate;
  const certificate =
    desired.certificate ?? (currentCertificate ? await readCertificate(engine, old, currentCertificate) : undefined);
  const successor = { ...desired, name: successorName(desired.name), retainedLabels, certificate };
  if (isPortShared && wasUp) {
    const trial = { ...successor, alias: undefined, creation: { ...desired.creation, publish: null } };
    const trialId = await createFromImage(imageId, trial, request, context);
    await engine.removeContainer(trialId, { force: true, anonymousVolumes: true });
    await engine.stopContainer(old.container.id, { timeoutMs: STOP_TIMEOUT_MS });
  }
  let id: string;
  try {
    id = await createFromImage(imageId, successor, request, context);
  } catch (error) {
    if (!isPortShared || !wasUp) throw error;
    throw await rollBack(error, [
      {
        description: `start container ${old.name} again`,
        suggestions: [cmd`docker start ${old.name}`],
        run: () => engine.startContainer(old.container.id),
      },
    ]);
  }
  if (!isPortShared && wasUp) await engine.stopContainer(old.container.id, { timeoutMs: STOP_TIMEOUT_MS });
  await engine.removeContainer(old.container.id, { force: true, anonymousVolumes: true });
  await engine.renameContainer(id, desired.name);
  return id;
}

/**
 * Cleans up after an `lb up` that was killed while it replaced a container. If the old container is gone, the new
 * container is renamed to `name`. Otherwise the new container is removed.
 */
export async function finishInterruptedReplacement(engine: Engine, name: string, service: string): Promise<void> {
  const successor = await findSuccessor(engine, name, service);
  if (!successor) return;
  if (await engine.findContainer(name))
    await engine.removeContainer(successor.container.id, { force: true, anonymousVolumes: true });
  else await engine.renameContainer(successor.container.id, name);
}
