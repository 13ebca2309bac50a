/**
 * Decides which files of an image's /conf a member gets, such as a JAAS file or logback.xml. A list in the member's
 * volume records what zkd has copied. So another image replaces these files, but not those that were edited by hand.
 * Pure.
 */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { FileEntry } from '../../engine/index.js';
import { storedFields } from '../../runtime/stored-format.js';
import { TLS_FILE } from '../model/keys.js';
import { volumeTarget } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { directory, JAVA_SECURITY, OWNER, ZOO_CFG } from './files.js';
import { DEFAULT_LOGGING, findHiddenLogging } from './logging.js';
import type { ConfContents } from './read-image-conf.js';

const CONF = volumeTarget('conf');
const COPIED_LIST = `${CONF}/zkd-image-files`;
const LIST_VERSION = 1;

interface CopiedList {
  readonly version: number;
  readonly image: string;
  /** SHA-256 digests by path. */
  readonly files: Readonly<Record<string, string>>;
}

const digestOf = (content: Buffer): string => createHash('sha256').update(content).digest('hex');
const digestsOf = (files: ConfContents): CopiedList['files'] =>
  Object.fromEntries([...files].map(([path, content]) => [path, digestOf(content)]));

/** Returns whether zkd or ZooKeeper writes this file. */
function isManaged(path: string, { security }: EnsembleRecord): boolean {
  if ([ZOO_CFG, JAVA_SECURITY].includes(path) || /^\/conf\/(zkd-|zoo\.cfg\.(zkd|dynamic))/.test(path)) return true;
  return security !== undefined && Object.values<string>(TLS_FILE).includes(path);
}

const readList = (present: ConfContents): Partial<CopiedList> => storedFields(present.get(COPIED_LIST) ?? '') ?? {};

/** Returns whether a member has the files of this image already. A list of a newer zkd is left alone. */
export function hasImageConf(present: ConfContents, { image }: EnsembleRecord): boolean {
  const { version = LIST_VERSION, image: copiedFrom } = readList(present);
  return version !== LIST_VERSION || copiedFrom === image.id;
}

/** Returns what has to be written into a member's /conf, which now has the files `present`. */
export function imageConfFiles(ofImage: ConfContents, present: ConfContents, record: EnsembleRecord): FileEntry[] {
  const desired = new Map([...DEFAULT_LOGGING, ...ofImage]);
  // Earlier releases wrote only the logging configuration, and no list.
  const copied = readList(present).files ?? digestsOf(DEFAULT_LOGGING);
  // An engine cannot delete a file of a stopped container, so a file of the previous image is emptied.
  const obsolete = Object.keys(copied).filter((path) => !desired.has(path) && present.has(path));
  const contents = [...desired, ...obsolete.map((path) => [path, Buffer.alloc(0)] as const)];
  const isEdited = (path: string): boolean => {
    const content = present.get(path);
    return content !== undefined && content.length > 0 && digestOf(content) !== copied[path];
  };
  const files = contents
    .filter(([path]) => !isManaged(path, record) && !isEdited(path))
    .map(([path, content]) => privateFile(path, content));
  const list: CopiedList = { version: LIST_VERSION, image: record.image.id, files: digestsOf(desired) };
  return [...foldersOf(files).map(directory), ...files, privateFile(COPIED_LIST, JSON.stringify(list))];
}

/** Only the server reads these files, and they may contain passwords. */
const privateFile = (path: string, content: Buffer | string): FileEntry => ({ path, content, mode: 0o600, ...OWNER });

/** Returns the folders below /conf that contain these files, parents first. */
function foldersOf(files: readonly FileEntry[]): string[] {
  const folders = new Set<string>();
  for (const { path } of files)
    for (let folder = posix.dirname(path); folder.startsWith(`${CONF}/`); folder = posix.dirname(folder))
      folders.add(folder);
  return [...folders].sort();
}

/** Returns warnings about files of the image that members do not get, or that hide lines that zkd reads. */
export function imageConfWarnings(ofImage: ConfContents, record: EnsembleRecord): string[] {
  const image = record.image.used;
  return [...ofImage].flatMap(([path, content]) => {
    if (isManaged(path, record)) {
      const advice = path === ZOO_CFG ? '; pass its settings with --set' : '';
      return [`${path} of image ${image} is not used, because zkd manages that file${advice}`];
    }
    const hidden = findHiddenLogging(path, content);
    if (hidden === undefined) return [];
    return [`${path} of image ${image} ${hidden}, so "zkd cluster trace" cannot show elections`];
  });
}
