/**
 * Decides which files of an image's /conf a member gets, such as a JAAS file or logback.xml. A list in the member's
 * volume records what zkd has copied, so that a new image replaces these files unless they were edited by hand. Pure.
 */
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { FileEntry } from '../../engine/index.js';
import { parseStoredObject } from '../../runtime/stored-format.js';
import { isMountedAt } from '../model/host-files.js';
import { TLS_FILE, volumeTarget } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { directoryEntry, JAVA_SECURITY, FILE_OWNER, ZOO_CFG } from './files.js';
import { DEFAULT_LOGGING, findLoggingProblem } from './logging.js';
import type { ConfContents } from './read-image-conf.js';
import { topologyOf } from '../topology/topology-of.js';

const CONF = volumeTarget('conf');
const COPIED_LIST = `${CONF}/zkd-image-files`;
const LIST_VERSION = 1;
const EMPTY = Buffer.alloc(0);
/** The scripts that zkServer.sh runs before it starts Java. */
const START_SCRIPTS = [`${CONF}/java.env`, `${CONF}/zookeeper-env.sh`];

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

/**
 * Returns whether a file is a start script that overwrites `SERVER_JVMFLAGS` instead of appending to it. That variable
 * contains zkd's Java options.
 */
const replacesJavaOptions = (path: string, content: Buffer): boolean =>
  START_SCRIPTS.includes(path) && /^[^#\n]*\bSERVER_JVMFLAGS=(?!.*\$\{?SERVER_JVMFLAGS)/m.test(content.toString());

const readList = (present: ConfContents): Partial<CopiedList> =>
  parseStoredObject(present.get(COPIED_LIST) ?? '') ?? {};

/** Returns whether a member already has the files of this image. A list written by a newer zkd is left unchanged. */
export function hasImageConf(present: ConfContents, { image }: EnsembleRecord): boolean {
  const { version = LIST_VERSION, image: copiedFrom } = readList(present);
  return version !== LIST_VERSION || copiedFrom === image.id;
}

export interface ImageConfUpdate {
  readonly files: readonly FileEntry[];
  readonly warnings: readonly string[];
}

/** Returns the files that have to be written into a member's /conf. `present` are the files that are there now. */
export function planImageConf(
  imageFiles: ConfContents,
  present: ConfContents,
  record: EnsembleRecord,
): ImageConfUpdate {
  const usable = [...imageFiles].filter(([path, content]) => !replacesJavaOptions(path, content));
  const desired = new Map([...DEFAULT_LOGGING, ...usable]);
  // Earlier releases wrote only the logging configuration, and no list.
  const copied = readList(present).files ?? digestsOf(DEFAULT_LOGGING);
  const files: FileEntry[] = [];
  const warnings = imageConfWarnings(imageFiles, record);
  for (const path of new Set([...desired.keys(), ...Object.keys(copied)])) {
    if (isManaged(path, record) || record.settings.volume.some((file) => isMountedAt(path, file))) continue;
    const content = desired.get(path);
    const oldContent = present.get(path) ?? EMPTY;
    if (oldContent.length > 0 && digestOf(oldContent) !== copied[path]) {
      const isUpdate = content !== undefined && ![copied[path], digestOf(oldContent)].includes(digestOf(content));
      if (isUpdate)
        warnings.push(
          `${path} was edited in a member, so that member does not use the version from ${record.image.used}`,
        );
    } else if (content) {
      files.push(privateFile(path, content));
    } else if (oldContent.length > 0) {
      // The file is emptied instead of deleted, because an engine cannot delete a file in a stopped container.
      files.push(privateFile(path, EMPTY));
      warnings.push(`${path} is emptied in the members, because image ${record.image.used} does not provide it`);
    }
  }
  const list: CopiedList = { version: LIST_VERSION, image: record.image.id, files: digestsOf(desired) };
  const listFile = privateFile(COPIED_LIST, JSON.stringify(list));
  return { files: [...foldersOf(files).map(directoryEntry), ...files, listFile], warnings };
}

/** Returns the entry for a file that only the server can read, because it may contain passwords. */
const privateFile = (path: string, content: Buffer | string): FileEntry => ({
  path,
  content,
  mode: 0o600,
  ...FILE_OWNER,
});

/** Returns the folders below /conf that contain these files, parents first. */
function foldersOf(files: readonly FileEntry[]): string[] {
  const folders = new Set<string>();
  for (const { path } of files)
    for (let folder = posix.dirname(path); folder.startsWith(`${CONF}/`); folder = posix.dirname(folder))
      folders.add(folder);
  return [...folders].sort();
}

const KEEP_JAVA_OPTIONS_ADVICE = 'append to $SERVER_JVMFLAGS there, or use --java-options';

/**
 * Returns warnings about the image's files: those that members do not get, and those that suppress log lines that zkd
 * needs.
 */
export function imageConfWarnings(imageFiles: ConfContents, record: EnsembleRecord): string[] {
  const image = record.image.used;
  return [...imageFiles].flatMap(([path, content]) => {
    if (isManaged(path, record)) {
      const advice = path === ZOO_CFG ? '; pass its settings with --set' : '';
      return [`${path} of image ${image} is not used, because zkd manages that file${advice}`];
    }
    if (replacesJavaOptions(path, content)) {
      // On a single engine, zkd copies the image's files into each member, and can leave this one out. On a swarm, it
      // cannot.
      const { hasFileAccess } = topologyOf(record.settings);
      const result = hasFileAccess ? 'members do not get that file' : "members lose zkd's Java options";
      return [`${path} of image ${image} overwrites SERVER_JVMFLAGS, so ${result}; ${KEEP_JAVA_OPTIONS_ADVICE}`];
    }
    if (START_SCRIPTS.includes(path) && /^[^#\n]*(-Xmx|ZK_SERVER_HEAP=)/m.test(content.toString()))
      return [`${path} of image ${image} sets the heap size, which overrides --heap but not the memory limit`];
    const loggingProblem = findLoggingProblem(path, content);
    if (loggingProblem === undefined || record.settings.logLevel !== 'default') return [];
    return [
      `${path} of image ${image} ${loggingProblem}, so "zkd cluster trace" cannot show elections; use --log-level instead`,
    ];
  });
}
