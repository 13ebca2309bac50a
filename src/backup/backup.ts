/** Backs up an ensemble: copies the files of one of its members, and has a temporary server load them. */
import {
  findBackupMembers,
  checkBackupSources,
  type BackupMember,
  type BackupSources,
  type UnacceptedLoss,
} from '../cluster/index.js';
import { messageOf, ZkdError } from '../errors.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import { gzip } from '../runtime/streams/compress.js';
import type { Bytes } from '../runtime/streams/tar.js';
import { isTransaction, formatHex } from '../zookeeper/index.js';
import { DataCopy, endArchive } from './archive.js';
import { VerificationServer, unloadableError, type LoadedData } from './verification-server.js';
import { findCoveringMember } from './covering-member.js';
import { formatManifest, MANIFEST_NAME, parseManifest, type BackupManifest } from './formats/manifest.js';
import { findMissingSettings } from './required-settings.js';
import { withProgress } from './sources/data-source.js';
import { factsOf } from './sources/open-data.js';
import { openMemberFiles } from './sources/member-files.js';
import { removeAbandonedContainers } from './sources/temporary-containers.js';
import { advice, cmd } from '../runtime/text/suggestion.js';
import type { ActionContext } from '../action-context.js';

export interface BackupRequest {
  /** Name of the ensemble. */
  readonly name: string;
  /** Whether a temporary server must load the data before the backup counts as complete. */
  readonly verify: boolean;
  /** Whether the writer can start over. If it can, and one member's files are unusable, the next member is copied. */
  readonly isRepeatable?: boolean;
  /** If set, the backup also includes the older snapshots and logs back to this zxid. */
  readonly since?: bigint;
  /** The members that can be copied, if the caller has found them already. */
  readonly members?: readonly [BackupMember, ...BackupMember[]];
}

/** Consumes the backup while it is created. The backup has failed if the writer rejects or the stream throws. */
export type BackupWriter = (bytes: Bytes) => Promise<unknown>;

/**
 * Creates a backup with every write that was acknowledged before the call, while the ensemble keeps serving requests.
 * An incomplete backup has no manifest, and cannot be restored.
 */
export const backUp = async (
  request: BackupRequest,
  write: BackupWriter,
  context: ActionContext,
): Promise<BackupManifest> => (await backUpMember(request, write, context)).manifest;

/** Creates a backup like {@link backUp}, and also returns the member that was copied. */
export async function backUpMember(
  request: BackupRequest,
  write: BackupWriter,
  context: ActionContext,
): Promise<{ readonly manifest: BackupManifest; readonly member: BackupMember }> {
  const createdAt = new Date().toISOString();
  const candidates = request.members ?? (await findBackupMembers(context.engine, request.name, context));
  const sources = await checkBackupSources(candidates, context);
  return backUpSources({ ...request, createdAt }, sources, write, context);
}

/** Creates a backup like {@link backUpMember} from members that the caller has checked since `createdAt`. */
export async function backUpSources(
  request: Omit<BackupRequest, 'members'> & { readonly createdAt: string },
  { members, unacceptedLoss }: BackupSources,
  write: BackupWriter,
  context: ActionContext,
): Promise<{ readonly manifest: BackupManifest; readonly member: BackupMember }> {
  await removeAbandonedContainers(context.engine);
  const [first, ...others] =
    request.since === undefined ? members : [await findCoveringMember(members, request.since, context)];
  for (let member = first; ;) {
    try {
      return { manifest: await copyMember({ ...request, member, unacceptedLoss }, write, context), member };
    } catch (error) {
      const next = others.shift();
      if (!next || !request.isRepeatable || context.signal.aborted || !isCausedByMember(error)) throw error;
      context.observer.warn(
        `Member ${member.id} cannot be backed up, so zkd tries member ${next.id}: ${messageOf(error)}`,
      );
      member = next;
    }
  }
}

/** Returns what is known about a backup of these members before any file is copied. */
export function previewManifest({ members: [member], unacceptedLoss }: BackupSources): BackupManifest {
  const content = formatManifest({
    createdAt: new Date().toISOString(),
    ...factsOf(member),
    ensembleId: member.record.ensemble,
    unacceptedLoss,
    zxid: formatHex(member.zxid),
    lastChangeAt: null,
    znodes: null,
    digest: null,
    files: [],
  });
  return parseManifest(content, member.record.cluster);
}

/**
 * Returns whether copying another member might avoid this error. That is not the case for errors of the writer, which
 * have a `file` in their details.
 */
const isCausedByMember = (error: unknown): boolean =>
  error instanceof ZkdError &&
  !['usage', 'engine-unavailable'].includes(error.code) &&
  error.details['file'] === undefined;

interface CopyRequest extends BackupRequest {
  readonly member: BackupMember;
  readonly createdAt: string;
  readonly unacceptedLoss: UnacceptedLoss | undefined;
}

async function copyMember(request: CopyRequest, write: BackupWriter, context: ActionContext): Promise<BackupManifest> {
  const { name, verify, since, member } = request;
  const { engine, observer, signal } = context;
  const { image, settings } = member.record;
  const stepName = `copy the data of member ${member.id}`;
  let manifest: BackupManifest | undefined;
  async function* archive(
    copy: DataCopy,
    server: VerificationServer | undefined,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const bytes of copy.parts(since)) {
      await server?.write(bytes);
      yield bytes;
    }
    checkCopyIsCurrent(copy, member);
    observer.end(stepName, 'done');
    warnAboutMissingSettings(copy, request, context);
    const loaded = await server?.load({ zxid: copy.zxid, hasDisputedDigests: member.hasDisputedDigests }, observer);
    if (loaded?.inconsistency) throw unloadableError(loaded.inconsistency);
    const content = formatCopyManifest(copy, request, loaded);
    manifest = parseManifest(content, name);
    yield* endArchive({ name: MANIFEST_NAME, content });
  }
  await withCleanUp(async (defer) => {
    const server = verify
      ? await VerificationServer.create(engine, { cluster: name, image: image.id, settings, signal })
      : undefined;
    defer(() => server?.remove());
    observer.start(stepName);
    const files = await openMemberFiles(member.access, { signal, defer });
    const source = withProgress(files, signal, (note) => observer.update(stepName, note));
    await write(gzip(archive(new DataCopy(source), server)));
  });
  if (!manifest) throw new ZkdError('failure', 'The backup is incomplete: its output was closed early');
  return manifest;
}

function warnAboutMissingSettings(copy: DataCopy, { name, member }: CopyRequest, { observer }: ActionContext): void {
  for (const { key, value, reason } of findMissingSettings(copy, member.record.settings, member.version)) {
    const fix = cmd`zkd cluster up ${name} --set ${key}=${value}`;
    observer.warn(
      advice`The logs contain ${reason}, which may prevent a member from restarting. To fix this, run ${fix}`,
    );
  }
}

function formatCopyManifest(
  copy: DataCopy,
  { createdAt, member, unacceptedLoss }: CopyRequest,
  loaded: LoadedData | undefined,
): Buffer {
  return formatManifest({
    createdAt,
    ...factsOf(member),
    ensembleId: member.record.ensemble,
    unacceptedLoss,
    zxid: formatHex(copy.zxid),
    lastChangeAt: copy.timeMs === undefined ? null : new Date(copy.timeMs).toISOString(),
    znodes: loaded?.znodes ?? null,
    digest: loaded?.digest ?? null,
    files: copy.files,
  });
}

/**
 * Throws if the copy ends before the member's zxid. A member can report a zxid just before it logs that transaction.
 */
function checkCopyIsCurrent(copy: DataCopy, member: BackupMember): void {
  if (copy.zxid >= member.zxid) return;
  copy.throwIfDamaged();
  if (!isTransaction(member.zxid)) return;
  const reached = formatHex(copy.zxid);
  const known = formatHex(member.zxid);
  throw new ZkdError(
    'failure',
    `Member ${member.id} has not logged its latest changes yet: its logs end at ${reached}, not ${known}`,
    {
      suggestions: ['Run the backup again'],
    },
  );
}
