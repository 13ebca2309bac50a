/**
 * Writes a member's configuration before its first start and checks it before every start. A configuration that
 * ZooKeeper has already started with is never overwritten: edited settings are reported, and a myid that belongs to
 * another member is rejected.
 */
import { posix } from 'node:path';
import type { Engine, FileEntry } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { omitsClientParts } from '../model/alias.js';
import { type DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import {
  confFiles,
  credentialFile,
  dataFiles,
  JAVA_SECURITY,
  memberFiles,
  FILE_OWNER,
  WRITTEN_ZOO_CFG,
  ZOO_CFG,
  zooCfgFiles,
  type ConfFile,
} from './files.js';
import { hasImageConf, planImageConf, type ImageConfUpdate } from './image-conf.js';
import { hostAliasesFile } from './name-resolution.js';
import { planPropertyFiles } from './property-files.js';
import { readImageConf, type ConfContents } from './read-image-conf.js';
import { type Secrets } from './secrets.js';
import {
  checkConfiguration,
  formatZooCfg,
  parseProperties,
  serverSettings,
  updateZooCfg,
  withClientPort,
} from './zoo-cfg.js';
import { MYID_FILE } from '../model/names.js';

export interface ConfigureRequest {
  readonly containerId: string;
  readonly member: DesiredMember;
  readonly members: readonly DesiredMember[];
  readonly record: EnsembleRecord;
  readonly secrets: Secrets;
  /** Whether the member's volumes are new, so that there is nothing to read. */
  readonly isNew: boolean;
  /** Called with each warning about the files that the member receives from its image. */
  readonly warn?: (text: string) => void;
}

/**
 * Makes sure the member can be started: writes missing files and verifies them. Returns the zoo.cfg keys that were
 * edited by hand. Rejects with `refused` for a wrong myid, and with `failure` if the files were not written completely.
 */
export async function configureMember(engine: Engine, request: ConfigureRequest): Promise<readonly string[]> {
  const { member, members } = request;
  const credential = await request.secrets.credential();
  const existing = request.isNew ? undefined : await inspectConfiguration(engine, request, credential);
  if (existing?.wrongMyid) throw wrongMyidError(member, existing.wrongMyid);
  if (existing && canKeepConfiguration(existing, members)) {
    await updateConfiguration(engine, request, existing);
    return existing.edited;
  }
  // The member has never run: its configuration is missing, incomplete, or has another zkd process's credential.
  await writeMemberFiles(engine, request);
  await verifyWritten(engine, request, credential);
  return [];
}

/** Returns whether to keep the existing zoo.cfg, because ZooKeeper has started with it or it is correct. */
function canKeepConfiguration(existing: ConfigurationState, members: readonly DesiredMember[]): boolean {
  if (existing.zooCfg === undefined) return false;
  // `hasBooted` is never true for a standalone server, which gets no dynamicConfigFile.
  if (existing.hasBooted || members.length === 1) return true;
  return !existing.missing && existing.edited.length === 0;
}

/** Writes missing files and changed settings, and otherwise keeps zoo.cfg as ZooKeeper has rewritten it. */
async function updateConfiguration(
  engine: Engine,
  request: ConfigureRequest,
  existing: ConfigurationState,
): Promise<void> {
  const files = [
    ...(existing.missing ? dataFiles(request.member) : []),
    ...existing.pendingFiles,
    ...(existing.update.changed.length > 0 ? existing.updateFiles : []),
  ];
  if (files.length > 0) await engine.writeFiles(request.containerId, files);
  for (const warning of existing.imageWarnings) request.warn?.(warning);
}

/** Verifies that zoo.cfg is complete. It is written last, so all other files are then complete too. */
async function verifyWritten(engine: Engine, request: ConfigureRequest, credential: string): Promise<void> {
  const { containerId, member, members, record, secrets } = request;
  const written = await engine.findFile(containerId, ZOO_CFG);
  if (!written && !(await engine.findContainer(containerId))) {
    throw new ZkdError('not-found', `The container of member ${member.id} is gone`, {
      details: { reason: 'no-such-container', member: member.id },
    });
  }
  const settings = serverSettings(record, member, await secrets.privateValues(record));
  const expected = formatZooCfg(settings, members, credential);
  if (written?.sizeBytes !== Buffer.byteLength(expected)) {
    throw new ZkdError('failure', `The configuration of member ${member.id} was not written completely`, {
      details: { member: member.id },
    });
  }
}

/**
 * Writes all files that a member needs for its first startup, and replaces any existing ones. The exception is a file
 * in `present` that came from the image and was edited by hand: such a file is kept.
 */
export async function writeMemberFiles(
  engine: Engine,
  request: Omit<ConfigureRequest, 'isNew'>,
  present: ConfContents = new Map(),
): Promise<void> {
  const { containerId, member, members, record, secrets } = request;
  const { files: imageConf } = planImageConf((await readImageConf(engine, record)) ?? new Map(), present, record);
  const aliases = hostAliasesFile(record, await engine.findContainerDomain());
  const settings = serverSettings(record, member, await secrets.privateValues(record));
  const additionalFiles = [...imageConf, ...planPropertyFiles(settings, present, imageConf), aliases];
  await engine.writeFiles(containerId, await memberFiles(member, members, record, secrets, additionalFiles));
}

/**
 * Adds a running member's client port to its own zoo.cfg. This protects a member that restarts after the client
 * addresses have been removed from the server list, but before its container is replaced. Without the port in zoo.cfg,
 * that member would have no client port.
 */
export async function pinClientPort(engine: Engine, containerId: string, port: number): Promise<void> {
  const folder = await engine.readFiles(containerId, posix.dirname(ZOO_CFG));
  const zooCfg = folder.get(ZOO_CFG)?.toString('utf8');
  const written = folder.get(WRITTEN_ZOO_CFG)?.toString('utf8');
  if (zooCfg === undefined || written === undefined) return;
  await engine.writeFiles(containerId, zooCfgFiles(withClientPort(zooCfg, port), withClientPort(written, port)));
}

/** Returns the files that a member needs because its image has changed. */
async function planImageConfUpdate(
  engine: Engine,
  present: ConfContents,
  record: EnsembleRecord,
): Promise<ImageConfUpdate> {
  const noUpdate = { files: [], warnings: [] };
  if (hasImageConf(present, record)) return noUpdate;
  const imageConf = await readImageConf(engine, record);
  return imageConf ? planImageConf(imageConf, present, record) : noUpdate;
}

/**
 * Whether the member's configuration is complete and up to date. If so, `configureMember` need not read it again while
 * the member is down.
 */
export async function isConfigured(engine: Engine, request: ConfigureRequest): Promise<boolean> {
  // A secure member gets a new certificate each time.
  if (request.record.security) return false;
  const existing = await inspectConfiguration(engine, request, await request.secrets.credential());
  return (
    existing.hasBooted &&
    !existing.wrongMyid &&
    !existing.missing &&
    existing.pendingFiles.length === 0 &&
    existing.edited.length === 0 &&
    existing.update.changed.length === 0
  );
}

type ConfigurationState = Awaited<ReturnType<typeof inspectConfiguration>>;

/** Reads a member's configuration, and determines which changes the settings require. */
async function inspectConfiguration(
  engine: Engine,
  { containerId, member, members, record, secrets }: ConfigureRequest,
  credential: string,
) {
  // Reading a folder takes the engine no longer than reading one file.
  const [folder, myidFile, files] = await Promise.all([
    engine.readFiles(containerId, posix.dirname(ZOO_CFG)),
    engine.readFile(containerId, MYID_FILE),
    confFiles(member, record, secrets),
  ]);
  const zooCfg = folder.get(ZOO_CFG)?.toString('utf8');
  const written = folder.get(WRITTEN_ZOO_CFG)?.toString('utf8');
  const myid = myidFile?.toString('utf8');
  const settings = serverSettings(record, member, await secrets.privateValues(record));
  const desired = formatZooCfg(settings, members, credential);
  const update = updateZooCfg(zooCfg ?? '', written ?? desired, desired);
  const check = checkConfiguration({ zooCfg: zooCfg && update.text, myid }, { id: member.id, settings, credential });
  const imageConf = await planImageConfUpdate(engine, folder, record);
  const aliases = hostAliasesFile(record, await engine.findContainerDomain());
  const isPending = ({ path, content }: ConfFile): boolean => {
    if (path === JAVA_SECURITY) return !folder.has(path);
    return folder.get(path)?.toString('utf8') !== content;
  };
  return {
    ...check,
    imageWarnings: imageConf.warnings,
    zooCfg,
    update,
    updateFiles: zooCfgFiles(update.text, desired),
    /**
     * The files that have to be written. An existing `java.security` is kept, because the user may have edited it. That
     * file is missing if an earlier release created the member.
     */
    pendingFiles: [
      ...imageConf.files,
      ...planPropertyFiles(settings, folder, imageConf.files),
      ...(record.security?.keys ? [credentialFile(credential)] : []),
      ...files.filter(isPending),
      ...(folder.get(aliases.path)?.toString('utf8') === aliases.content ? [] : [aliases]),
      ...(omitsClientParts(record) ? listsWithoutClientParts(folder) : []),
    ],
    hasBooted: parseProperties(zooCfg ?? '').has('dynamicConfigFile'),
  };
}

/**
 * Returns a member's server list files with the client addresses removed. The files still contain these addresses if
 * the member was down when the other members removed them.
 */
const listsWithoutClientParts = (folder: ReadonlyMap<string, Buffer>): FileEntry[] =>
  [...folder]
    .filter(([path, lines]) => path.startsWith(`${ZOO_CFG}.dynamic`) && lines.includes(';'))
    .map(([path, lines]) => ({ path, content: withoutClientPart(lines.toString()), mode: 0o644, ...FILE_OWNER }));

function wrongMyidError(member: DesiredMember, myid: string): ZkdError {
  return new ZkdError(
    'refused',
    `Member ${member.id} (${member.container}) holds the data of member ${myid}: /data/myid contains ${myid}`,
    {
      details: { member: member.id, myid },
    },
  );
}

/** Removes the client address, which follows the semicolon, from each line of a list of servers. */
const withoutClientPart = (lines: string): string => lines.replaceAll(/;.*/g, '');
