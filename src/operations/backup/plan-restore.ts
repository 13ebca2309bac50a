/** Reads and checks everything that a restore needs, before anything is changed. */
import { createHash } from 'node:crypto';
import {
  removeAbandonedContainers,
  DEFAULT_SETTINGS,
  formatHostFile,
  imageVersion,
  planRestoredMembers,
  mergeSettings,
  type ExplicitSettings,
  type MembersPlan,
  type RestoreTarget,
  rejectMisreadValues,
} from '../../cluster/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { step, type StepObserver } from '../../runtime/step-observer.js';
import { formatBytes } from '../../runtime/text/quantities.js';
import { formatHex } from '../../zookeeper/index.js';
import { tapChunks } from './archive.js';
import { checkRestoredImage } from './downgrade.js';
import { adaptToTarget, verifyRestoredData, type RestoredData, type VerifiedData } from './verify-restore.js';
import { archivePath, FOLDERS, snapshotsIn, type Folder } from '../../zookeeper/files/index.js';
import {
  chooseTemporaryImage,
  describeBackupLoss,
  loadData,
  sourceOf,
  type BackupFile,
  type BackupManifest,
  type DataSource,
  type EnsembleFacts,
  type LoadedState,
  type OpenedData,
  type SourceContext,
} from '../data/index.js';
import { findInheritedSettings } from './inherited-settings.js';
import { findOpenRestoreError, listRecordedRequirements } from './open-restore.js';
import { estimateHeapOfState } from './required-heap.js';
import { DataRequirements, requireSettings, type TargetServers } from './required-settings.js';
import type { RestoreRequest } from './restore-request.js';
import { compareSources, warnAboutSourceSettings } from './source-settings.js';
import { TemporaryStore } from '../../runtime/streams/temporary-store.js';
import type { ActionContext } from '../../action-context.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

export interface RestorePlan {
  readonly data: DataSource;
  /** Describes the data, whether or not it comes from a backup. */
  readonly backup: BackupManifest;
  readonly state: LoadedState<DataRequirements>;
  readonly explicitSettings: ExplicitSettings;
  readonly members: MembersPlan;
  /** The error with which a dry run ends after it has shown the plan. A real run throws it at once. */
  readonly rejection: ZkdError | undefined;
}

/**
 * Returns the request for the `up` that creates the members. The user has confirmed the restore before that `up` runs.
 */
export const toUpRequest = (
  { name, pull, wait, timeoutMs, keepOnFailure = false }: RestoreRequest & { readonly name: string },
  { backup, explicitSettings }: { readonly backup: EnsembleFacts; readonly explicitSettings: ExplicitSettings },
) => ({
  name,
  pull,
  wait,
  timeoutMs,
  keepOnFailure,
  explicitSettings,
  yes: true,
  // Clients expect the ensemble at its previous port.
  preferredPort: name === backup.cluster ? backup.firstPort : undefined,
});

/** Returns whether an image is missing only because a dry run pulls nothing. */
export const isPullSkipped = (
  error: unknown,
  { dryRun, pull }: Pick<RestoreRequest, 'dryRun' | 'pull'>,
): error is ZkdError => dryRun && pull !== 'never' && hasReason(error, 'image-unavailable');

/**
 * Checks the data and plans the members. A snapshot can have a valid checksum and still crash a server. In that case
 * the older snapshots are tried.
 */
export async function planRestore(
  request: RestoreRequest & { readonly name: string },
  opened: OpenedData,
  target: RestoreTarget,
  context: ActionContext & SourceContext,
): Promise<RestorePlan> {
  try {
    return await planWithNewestSnapshot(request, opened, target, context);
  } catch (error) {
    const { files } = opened.source;
    const [newest, ...older] = snapshotsIn([...files.data.keys()]);
    if (!hasReason(error, 'unloadable') || older.length === 0) throw error;
    context.observer.warn(`${messageOf(error)}. Retrying without ${newest}`);
    const data = new Map([...files.data].filter(([name]) => name !== newest));
    const source = { ...opened.source, files: { ...files, data } };
    return planRestore(request, { ...opened, source }, target, context);
  }
}

async function planWithNewestSnapshot(
  request: RestoreRequest & { readonly name: string },
  opened: OpenedData,
  target: RestoreTarget,
  context: ActionContext & SourceContext,
): Promise<RestorePlan> {
  const { name, before, dryRun } = request;
  const { source, backup, ensemble = { cluster: name, zookeeper: null, settings: DEFAULT_SETTINGS } } = opened;
  const explicit = request.settings({});
  rejectMisreadValues(explicit, [ensemble.settings, target.settings ?? {}]);
  const chosen = request.settings(
    await findInheritedSettings(request, { ...opened, ensemble }, target, context.observer),
  );
  const image = chosen.image ?? target.image;
  if (backup) warnAboutBackup(backup, context.observer);
  const state = await loadData(source, request, () => new DataRequirements(), context);
  await checkRestoredImage(image, { data: state.source, backup: ensemble }, request, context);
  // Containers stay with the ensemble of their name. The registry is loaded only for data that may have drains.
  if (name === ensemble.cluster && state.visitor.ownPaths.size > 0) {
    const { announceDrains } = await import('./restored-drains.js');
    await announceDrains(state.visitor.ownPaths, name, context);
  }
  const settings = mergeSettings(target.settings ?? DEFAULT_SETTINGS, chosen);
  if (!target.kept && !explicit.volume) warnAboutHostFiles(ensemble, context.observer);
  const version = image === undefined ? null : imageVersion(await context.engine.findImage(image));
  const requiredHeapBytes = findRequiredHeap(state, opened);
  const isHeapOfUser = target.kept !== undefined || explicit.heapBytes !== undefined || settings.memoryBytes !== null;
  const sized = isHeapOfUser ? chosen : withHeap(chosen, settings.heapBytes, requiredHeapBytes, context.observer);
  const explicitSettings = withRequiredSettings(sized, state, { settings, explicit, version }, context.observer);
  const targetSettings = mergeSettings(settings, explicitSettings);
  const containers = await compareSources(request, targetSettings, context);
  const recorded = await listRecordedRequirements(request.from, opened, context.engine);
  const requirements = [...recorded, ...containers.flatMap((group) => group.requirements)];
  const rejection = findOpenRestoreError(request, requirements, target.settings, targetSettings);
  if (rejection && !dryRun) throw rejection;
  warnAboutSourceSettings(containers, name, context.observer);
  const up = toUpRequest(request, { backup: ensemble, explicitSettings });
  const members = await planRestoredMembers(up, context);
  const { data, files } = backup
    ? { data: state.source, files: backup.files }
    : await copyToTemporaryFile(state.source, context);
  const isAsBackedUp = backup !== undefined && !before && BigInt(backup.zxid) === state.zxid;
  const manifest = isAsBackedUp ? backup : describeState(ensemble, state, files);
  // A new ensemble needs no temporary server: its members verify the backup by loading it, and no data is at risk.
  // The data of external servers does need one, which finds the charset of their digests.
  const isLoadedByMembers = !target.exists && backup?.external === undefined;
  const fitsHeap = targetSettings.heapBytes >= requiredHeapBytes;
  const isTrusted = isAsBackedUp && fitsHeap && !dryRun && (backup.znodes !== null || isLoadedByMembers);
  const restored: RestoredData = {
    data,
    state,
    source: opened.ensemble?.settings,
    target: targetSettings,
    hasDisputedDigests: manifest.hasDisputedDigests,
  };
  const verified = isTrusted ? undefined : await verifyInServer(restored, { ...request, image }, context);
  return {
    data: dryRun ? data : await adaptToTarget(restored, verified, context),
    backup: verified ? { ...manifest, znodes: verified.znodes, digest: verified.digest } : manifest,
    state,
    explicitSettings,
    members,
    rejection,
  };
}

/** Returns a manifest for data that does not come from a backup, or differs from the state in the backup. */
function describeState(ensemble: EnsembleFacts, state: LoadedState, files: readonly BackupFile[]): BackupManifest {
  return {
    version: 1,
    createdAt: new Date().toISOString(),
    ...ensemble,
    zxid: formatHex(state.zxid),
    lastChangeAt: state.timeMs === undefined ? null : new Date(state.timeMs).toISOString(),
    znodes: null,
    digest: null,
    files,
  };
}

/** Warns if the backup is known to be missing writes. */
export function warnAboutBackup({ cluster, unacceptedLoss }: BackupManifest, observer: StepObserver): void {
  if (!unacceptedLoss) return;
  const loss = describeBackupLoss(unacceptedLoss);
  observer.warn(`When this backup was made, ensemble "${cluster}" ${loss}. An older backup may have them`);
}

/** Returns a heap that is enough for the data. A managed ensemble has shown that its own heap is. */
function findRequiredHeap(state: LoadedState<DataRequirements>, { ensemble, backup }: OpenedData): number {
  const estimatedBytes = estimateHeapOfState(state);
  return ensemble && !backup?.external ? Math.min(estimatedBytes, ensemble.settings.heapBytes) : estimatedBytes;
}

/** Raises a heap that the user has not chosen. */
function withHeap(
  explicitSettings: ExplicitSettings,
  currentBytes: number,
  requiredBytes: number,
  observer: StepObserver,
): ExplicitSettings {
  if (currentBytes >= requiredBytes) return explicitSettings;
  const heap = formatBytes(requiredBytes);
  observer.warn(
    advice`The data may not fit into a heap of ${formatBytes(currentBytes)}, so the ensemble gets ${cmd`--heap ${heap}`}`,
  );
  return { ...explicitSettings, heapBytes: requiredBytes };
}

/** Adds the settings that the data requires. */
function withRequiredSettings(
  explicitSettings: ExplicitSettings,
  state: LoadedState<DataRequirements>,
  servers: TargetServers,
  observer: StepObserver,
): ExplicitSettings {
  const additions = requireSettings(state, servers).map(({ key, value, reason }) => {
    observer.warn(`The data contains ${reason}, so the ensemble gets the setting ${key}=${value}`);
    return [key, value] as const;
  });
  if (additions.length === 0) return explicitSettings;
  return { ...explicitSettings, set: { ...explicitSettings.set, ...Object.fromEntries(additions) } };
}

/** Copies the files of a server, so that all members get the same data even if the server writes or is removed. */
function copyToTemporaryFile(
  source: DataSource,
  context: SourceContext,
): Promise<{ data: DataSource; files: BackupFile[] }> {
  return step(context, 'copy the data', async () => {
    const location = await TemporaryStore.open(context.defer);
    const files: BackupFile[] = [];
    for (const folder of FOLDERS) {
      for (const name of source.files[folder].keys()) files.push(await copyFile(source, folder, name, location));
    }
    return { data: sourceOf({ data: { location, path: 'data' }, datalog: { location, path: 'datalog' } }), files };
  });
}

async function copyFile(source: DataSource, folder: Folder, name: string, store: TemporaryStore): Promise<BackupFile> {
  const size = source.files[folder].get(name) ?? 0;
  const hash = createHash('sha256');
  const content = tapChunks(source.read(folder, name), (chunk) => hash.update(chunk));
  await store.add(`${folder}/${name}`, content);
  if (store.folders.get(folder)?.get(name) !== size)
    throw new ZkdError('failure', `${name} has changed since it was checked`, {
      suggestions: ['Run the same command again'],
    });
  return { path: archivePath(folder, name), sizeBytes: size, usedBytes: size, sha256: hash.digest('hex') };
}

interface VerificationRequest extends Pick<RestoreRequest, 'pull' | 'acceptDataLoss' | 'dryRun'> {
  readonly name: string;
  readonly image: string | undefined;
}

async function verifyInServer(
  restored: RestoredData,
  request: VerificationRequest,
  context: ActionContext,
): Promise<VerifiedData | undefined> {
  const { engine, observer } = context;
  const pull = request.dryRun ? 'never' : request.pull;
  const image = await chooseTemporaryImage(engine, { ...request, pull }, context).catch(
    ignoreError('A dry run does not pull the image', { only: (error) => isPullSkipped(error, request) }),
  );
  if (image === undefined) {
    observer.warn('The data is not verified in a temporary server, because a dry run does not pull the image');
    return undefined;
  }
  if (!request.dryRun) await removeAbandonedContainers(engine);
  return verifyRestoredData(restored, { ...request, image }, context);
}

/** A backup must not decide which files of this host a container can read, but the restored settings may need them. */
function warnAboutHostFiles({ settings }: EnsembleFacts, observer: ActionContext['observer']): void {
  const { volume } = settings;
  if (volume.length === 0) return;
  const flags = volume.flatMap((file) => ['--volume', formatHostFile(file)]);
  observer.warn(
    advice`A restore takes no host paths from a backup. If the servers need their files, add: ${cmd`${flags}`}`,
  );
}
