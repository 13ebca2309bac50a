/**
 * Decides which old backups may be removed or replaced. A backup is expendable only if the next one continues its
 * history. Otherwise it may be the only copy of writes that the ensemble has lost.
 */
import { createReadStream, existsSync } from 'node:fs';
import { readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf, ZkdError } from '../errors.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { isNewBeginning } from '../zookeeper/files/index.js';
import { epochOf } from '../zookeeper/index.js';
import { backupName, writeBackupFile } from './backup-file.js';
import type { BackupManifest } from './formats/manifest.js';
import { readBackup } from './sources/read-backup.js';

/** A backup that is kept although it exceeds the limit, or although its file is replaced. */
export interface KeptBackup {
  /** The name of the file. */
  readonly file: string;
  readonly reason: string;
}

export interface Retention {
  readonly removed: readonly string[];
  readonly kept: readonly KeptBackup[];
}

export interface RetentionRequest {
  /** The path of the new backup, which does not have to exist yet. */
  readonly file: string;
  readonly backup: BackupManifest;
  readonly keep: number;
}

interface RetentionPlan extends Retention {
  /** The kept backups that precede a loss, as opposed to those that cannot be read at the moment. */
  readonly beforeLoss: readonly KeptBackup[];
}

const LAST_BEFORE = 'it is the last backup before';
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
  return hasJumped ? 'a restore, a rescue or an accepted loss' : undefined;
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
  const unreadable: KeptBackup[] = [];
  for (const file of [...older, ...misdated].slice(request.keep - 1)) {
    const marked = await readFile(markerOf(folder, file), 'utf8').catch(ignoreError('Most backups have no marker'));
    if (marked !== undefined) {
      beforeLoss.push({ file, reason: marked.trim() || `${LAST_BEFORE} a loss` });
      continue;
    }
    const manifest = await manifests.read(file);
    if (manifest instanceof Error) {
      if (await isEmpty(join(folder, file))) removed.push(file);
      else unreadable.push({ file, reason: `zkd cannot tell what it contains. ${manifest.message}` });
      continue;
    }
    const successors = older.filter((name) => name > file).reverse();
    const event = await findLaterBreak(manifest, successors, manifests, request.backup);
    if (event === undefined) removed.push(file);
    else beforeLoss.push({ file, reason: `${LAST_BEFORE} ${event}` });
  }
  return { removed, kept: [...beforeLoss, ...unreadable], beforeLoss };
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

/** Removes the expendable backups that exceed `keep`. Call it only after the new backup is complete. */
export async function applyRetention(request: RetentionRequest, signal: AbortSignal): Promise<Retention> {
  const folder = dirname(request.file);
  const { removed, kept, beforeLoss } = await planRetention(request, signal);
  for (const { file, reason } of beforeLoss) {
    if (!existsSync(markerOf(folder, file))) await writeFile(markerOf(folder, file), `${reason}\n`);
  }
  // The oldest goes first, so that an interruption leaves each of the others with the same successor.
  for (const file of removed.toReversed()) await rm(join(folder, file), { force: true });
  await removeUnusedMarkers(folder);
  return { removed, kept };
}

/**
 * Returns the names of the ensemble's other backups, newest first. Names with a later time than the new backup come
 * from a wrong clock, so they count as the oldest.
 */
async function listOtherBackups({ file, backup }: RetentionRequest): Promise<{ older: string[]; misdated: string[] }> {
  const prefix = `${backup.cluster}-`;
  const belongsToCluster = (name: string): boolean =>
    name.startsWith(prefix) && /^\d{8}T\d{6}Z\.tar\.gz$/.test(name.slice(prefix.length));
  const entries = existsSync(dirname(file)) ? await readdir(dirname(file)) : [];
  const names = entries.filter(belongsToCluster).sort().reverse();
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
    this.signal.throwIfAborted();
    const result =
      this.#results.get(name) ??
      (await readBackup(join(this.folder, name)).catch((error: unknown) => new Error(messageOf(error))));
    this.#results.set(name, result);
    return result;
  }
}

/**
 * Returns the name under which the backup in `file` must be kept before `backup` replaces it. That is necessary if it
 * was made before a loss that is not accepted yet.
 */
export async function findBackupToSetAside(file: string, backup: BackupManifest): Promise<KeptBackup | undefined> {
  if (!backup.unacceptedLoss) return undefined;
  const stats = await stat(file).catch(ignoreError('The backup file may not exist yet'));
  if (!stats?.isFile()) return undefined;
  const existing = await readBackup(file).catch(ignoreError('A file that is not a backup is replaced'));
  if (existing?.cluster !== backup.cluster || !hasNewLoss(existing, backup)) return undefined;
  const name = backupName(`${backup.cluster}-before-loss`, new Date(existing.createdAt));
  if (name === basename(file))
    throw new ZkdError('refused', `Backup "${file}" is kept because of a loss: use another FILE`);
  return { file: name, reason: `it was ${basename(file)}, and was made before the ensemble lost writes` };
}

/** Copies the backup in `file` to another name in the same folder. */
export async function setBackupAside(file: string, name: string): Promise<void> {
  const target = join(dirname(file), name);
  try {
    await writeBackupFile(target, createReadStream(file));
  } catch (cause) {
    const message = `Backup "${file}" was made before the ensemble lost writes, and cannot be kept as "${target}"`;
    throw new ZkdError('failure', `${message}: ${messageOf(cause)}`, { cause, details: { file } });
  }
}
