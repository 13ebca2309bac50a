/**
 * Decides which old backups may be removed or replaced. A backup is expendable only if the next one continues its
 * history. Otherwise it may be the only copy of writes that the ensemble has lost.
 */
import { createReadStream, existsSync } from 'node:fs';
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { untilAborted } from '../../runtime/streams/until-aborted.js';
import { isNewBeginning } from '../../zookeeper/files/index.js';
import { epochOf } from '../../zookeeper/index.js';
import { backupName, writeBackupFile } from './backup-file.js';
import { readBackup, type BackupManifest, type ExternalOrigin } from '../data/index.js';

/** A backup that is kept although it exceeds the limit, or although its file is replaced. */
export interface KeptBackup {
  /** The name of the file. */
  readonly file: string;
  readonly reason: string;
}

export interface Retention {
  readonly removed: readonly string[];
  readonly kept: readonly KeptBackup[];
  /** Set if the previous backup of external servers may have data that the new one is missing. */
  readonly suspectedLoss?: SuspectedLoss;
}

export interface SuspectedLoss {
  /** The name of the previous backup. */
  readonly file: string;
  /** What has happened since. It completes the sentence "It is the last backup before ...". */
  readonly event: string;
}

export interface RetentionRequest {
  /** The path of the new backup, which does not have to exist yet. */
  readonly file: string;
  /** The start of the names of all backups of the same ZooKeeper. */
  readonly series: string;
  readonly backup: BackupManifest;
  /** Whether a temporary server has loaded the new backup, or would. */
  readonly isLoaded: boolean;
  readonly keep: number;
}

interface RetentionPlan extends Retention {
  /** The kept backups that precede a loss, as opposed to those that a later run may remove. */
  readonly beforeLoss: readonly KeptBackup[];
}

const LAST_BEFORE = 'it is the last backup before';
const LAST_LOADED = 'no later backup has been loaded in a temporary server';
const MARKER_NAME = /^\.(.+\.tar\.gz)\.keep$/;

/**
 * Returns the hidden file that records why a backup is kept. Without it, the evidence would be lost with the backups
 * that follow, and every run would have to read the backup again.
 */
const markerOf = (folder: string, name: string): string => join(folder, `.${name}.keep`);

/** Returns what has happened between two backups if `later` may be missing writes of `earlier`. Pure. */
function findBreak(earlier: BackupManifest, later: BackupManifest): string | undefined {
  const areIdsKnown = earlier.ensembleId !== undefined && later.ensembleId !== undefined;
  if (areIdsKnown && earlier.ensembleId !== later.ensembleId) return 'the ensemble was created again';
  if (hasNewLoss(earlier, later)) return 'the ensemble lost writes';
  if (BigInt(later.zxid) < BigInt(earlier.zxid)) return `the ensemble went back from ${earlier.zxid} to ${later.zxid}`;
  const hasJumped = isNewBeginning(epochOf(BigInt(earlier.zxid)), epochOf(BigInt(later.zxid)));
  if (hasJumped) return 'a restore, a rescue or an accepted loss';
  return earlier.external && later.external && findExternalBreak(earlier.external, later.external);
}

/** Compares the data of servers that have neither an id nor a progress record. Their zxids may have caught up. */
function findExternalBreak(earlier: ExternalOrigin, later: ExternalOrigin): string | undefined {
  const { oldestCreations } = earlier;
  const hasSameHistory = oldestCreations.some((creation) => later.oldestCreations.includes(creation));
  if (oldestCreations.length > 0 && !hasSameHistory) return 'the oldest znodes disappeared, as after a rebuild';
  if (earlier.userZnodes === null || later.userZnodes === null) return undefined;
  if (later.userZnodes >= earlier.userZnodes / 2) return undefined;
  return `the number of znodes fell from ${earlier.userZnodes} to ${later.userZnodes}`;
}

const hasNewLoss = (earlier: BackupManifest, { unacceptedLoss }: BackupManifest): boolean =>
  unacceptedLoss !== undefined && unacceptedLoss.committedZxid !== earlier.unacceptedLoss?.committedZxid;

/** Decides about each backup of the ensemble that exceeds `keep` in the folder of the new one. Changes nothing. */
export async function planRetention(request: RetentionRequest, signal: AbortSignal): Promise<RetentionPlan> {
  const folder = dirname(request.file);
  const { older, misdated } = await listOtherBackups(request);
  const manifests = new ManifestCache(folder, signal);
  const removed: string[] = [];
  const beforeLoss: KeptBackup[] = [];
  const keptForNow: KeptBackup[] = [];
  for (const file of [...older, ...misdated].slice(request.keep - 1)) {
    const marked = await readFile(markerOf(folder, file), 'utf8').catch(ignoreError('Most backups have no marker'));
    if (marked !== undefined) {
      beforeLoss.push({ file, reason: marked.trim() || `${LAST_BEFORE} a loss` });
      continue;
    }
    const manifest = await manifests.read(file);
    if (manifest instanceof Error) {
      if (await isEmpty(join(folder, file))) removed.push(file);
      else keptForNow.push({ file, reason: `zkd cannot tell what it contains. ${manifest.message}` });
      continue;
    }
    const successors = older.filter((name) => name > file).reverse();
    const event = await findLaterBreak(manifest, successors, manifests, request.backup);
    const needsLoadedSuccessor = manifest.znodes !== null && !request.isLoaded;
    if (event !== undefined) beforeLoss.push({ file, reason: `${LAST_BEFORE} ${event}` });
    else if (needsLoadedSuccessor && !(await isAnyLoaded(successors, manifests)))
      keptForNow.push({ file, reason: LAST_LOADED });
    else removed.push(file);
  }
  const suspectedLoss = await findSuspectedLoss(older, manifests, request.backup);
  return { removed, kept: [...beforeLoss, ...keptForNow], beforeLoss, suspectedLoss };
}

/** Compares a backup of external servers with the previous one. A managed ensemble reports its losses itself. */
async function findSuspectedLoss(
  [file]: readonly string[],
  manifests: ManifestCache,
  backup: BackupManifest,
): Promise<SuspectedLoss | undefined> {
  if (!backup.external || file === undefined) return undefined;
  const previous = await manifests.read(file);
  const event = previous instanceof Error ? undefined : findBreak(previous, backup);
  return event === undefined ? undefined : { file, event };
}

/**
 * Compares a backup with the later ones, up to the first that can take its place. That one must be readable, and also
 * verified if this one is.
 */
async function findLaterBreak(
  backup: BackupManifest,
  successors: readonly string[],
  manifests: ManifestCache,
  newest: BackupManifest,
): Promise<string | undefined> {
  for (const name of successors) {
    const later = await manifests.read(name);
    if (later instanceof Error) continue;
    const event = findBreak(backup, later);
    if (event !== undefined || later.znodes !== null || backup.znodes === null) return event;
  }
  return findBreak(backup, newest);
}

async function isAnyLoaded(names: readonly string[], manifests: ManifestCache): Promise<boolean> {
  for (const name of names) {
    const manifest = await manifests.read(name);
    if (!(manifest instanceof Error) && manifest.znodes !== null) return true;
  }
  return false;
}

/** Removes the expendable backups that exceed `keep`. Call it only after the new backup is complete. */
export async function applyRetention(request: RetentionRequest, signal: AbortSignal): Promise<Retention> {
  const folder = dirname(request.file);
  const { removed, kept, beforeLoss, suspectedLoss } = await planRetention(request, signal);
  for (const { file, reason } of beforeLoss) {
    if (!existsSync(markerOf(folder, file))) await writeFile(markerOf(folder, file), `${reason}\n`);
  }
  // The oldest goes first, so that an interruption leaves each of the others with the same successor.
  for (const file of removed.toReversed()) await rm(join(folder, file), { force: true });
  await removeUnusedMarkers(folder);
  return { removed, kept, suspectedLoss };
}

/**
 * Returns the names of the ensemble's other backups, newest first. Names with a later time than the new backup come
 * from a wrong clock, so they count as the oldest.
 */
async function listOtherBackups({ file, series }: RetentionRequest): Promise<{ older: string[]; misdated: string[] }> {
  const prefix = `${series}-`;
  const belongsToSeries = (name: string): boolean =>
    name.startsWith(prefix) && /^\d{8}T\d{6}Z\.tar\.gz$/.test(name.slice(prefix.length));
  const entries = existsSync(dirname(file)) ? await readdir(dirname(file)) : [];
  const names = entries.filter(belongsToSeries).sort().reverse();
  return {
    older: names.filter((name) => name < basename(file)),
    misdated: names.filter((name) => name > basename(file)),
  };
}

async function isEmpty(path: string): Promise<boolean> {
  const stats = await stat(path).catch(ignoreError('A file of unknown size is kept'));
  return stats?.isFile() === true && stats.size === 0;
}

async function removeUnusedMarkers(folder: string): Promise<void> {
  const names = await readdir(folder);
  for (const name of names) {
    const [, file] = MARKER_NAME.exec(name) ?? [];
    if (file !== undefined && !names.includes(file)) await rm(join(folder, name), { force: true });
  }
}

/** Reads each backup at most once, because its manifest is at the end of the archive. */
class ManifestCache {
  readonly #results = new Map<string, BackupManifest | Error>();

  constructor(
    private readonly folder: string,
    private readonly signal: AbortSignal,
  ) {}

  async read(name: string): Promise<BackupManifest | Error> {
    const result =
      this.#results.get(name) ??
      (await readBackup(join(this.folder, name), this.signal).catch((error: unknown) => new Error(messageOf(error))));
    this.signal.throwIfAborted();
    this.#results.set(name, result);
    return result;
  }
}

/**
 * Returns the name under which the backup in `file` must be kept before `backup` replaces it. That is necessary if it
 * was made before a loss that is not accepted yet.
 */
export async function findBackupToSetAside(
  file: string,
  backup: BackupManifest,
  signal: AbortSignal,
): Promise<KeptBackup | undefined> {
  if (!backup.unacceptedLoss) return undefined;
  const stats = await stat(file).catch(ignoreError('The backup file may not exist yet'));
  if (!stats?.isFile()) return undefined;
  const existing = await readBackup(file, signal).catch(ignoreError('A file that is not a backup is replaced'));
  signal.throwIfAborted();
  if (existing?.cluster !== backup.cluster || !hasNewLoss(existing, backup)) return undefined;
  const name = backupName(`${backup.cluster}-before-loss`, new Date(existing.createdAt));
  if (name === basename(file))
    throw new ZkdError('refused', `Backup "${file}" is kept because of a loss: use another FILE`);
  return { file: name, reason: `it was ${basename(file)}, and was made before the ensemble lost writes` };
}

/** Copies the backup in `file` to another name in the same folder. */
export async function setBackupAside(file: string, name: string, signal: AbortSignal): Promise<void> {
  const target = join(dirname(file), name);
  try {
    await writeBackupFile(target, untilAborted(createReadStream(file), signal));
  } catch (cause) {
    signal.throwIfAborted();
    const message = `Backup "${file}" was made before the ensemble lost writes, and cannot be kept as "${target}"`;
    throw new ZkdError('failure', `${message}: ${messageOf(cause)}`, { cause, details: { file } });
  }
}
