/** Defines the files and folders of the engine's host that `--volume` gives to every member. Pure. */
import { posix, resolve } from 'node:path';
import type { VolumeMount } from '../../engine/index.js';
import { InvalidValueError, invalidValue } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { TLS_FILE } from './names.js';
import type { ValueKind } from './setting-values.js';

export interface HostFile {
  readonly hostPath: string;
  readonly target: string;
}

const SUBJECT = 'Volume';
const ALLOWED = 'HOST:CONTAINER:ro, such as ./jaas.conf:/conf/jaas.conf:ro, or none';
/** Paths have no colon, so a comma after the mode starts the next host path, or another of Docker's options. */
const SEPARATOR = /\n|(?<=:ro),(?=[./])/;
/** Matches the data folders of the official, Confluent and Bitnami images. */
const DATA_FOLDER = /^\/(data|datalog|var\/lib\/zookeeper|bitnami\/zookeeper)(\/|$)/;
const DATA_HINT = advice`zkd creates named volumes for the data. To start with existing data: ${cmd`zkd cluster restore NAME --from-volume VOLUME`}`;

/** The targets that zkd or the server writes, and what to do instead. */
const MANAGED_TARGETS: readonly (readonly [RegExp, string])[] = [
  [/\/zoo\.cfg$/, 'Pass the file to --zoo-cfg'],
  [/^\/conf\/(logback\.xml|log4j\.properties)$/, 'Use --log-level, or mount the file at another path'],
  [/^\/(conf|logs|tmp)?$/, 'Mount the files one by one, or mount the folder at another path, such as /etc/zookeeper'],
  [/^\/conf\/(zkd-|zoo\.cfg\.|java\.security$)/, 'Mount it at another path'],
];

function findAlternative(target: string): Suggestion | undefined {
  if (DATA_FOLDER.test(target)) return DATA_HINT;
  if (Object.values<string>(TLS_FILE).includes(target)) return 'Mount it at another path';
  return MANAGED_TARGETS.find(([pattern]) => pattern.test(target))?.[1];
}

function parseHostFile(input: string): HostFile {
  const [, hostPath = '', path, mode, options] = /^(?:([^:]+):)?(\/[^:]*)(?::(\w+)(,[\w,]+)?)?$/.exec(input) ?? [];
  if (path === undefined) throw invalidValue(SUBJECT, input, ALLOWED);
  const target = posix.resolve(path);
  const alternative = findAlternative(target);
  if (alternative !== undefined)
    throw new InvalidValueError(SUBJECT, input, `is not allowed: zkd manages ${target}`, {
      suggestions: [alternative],
    });
  // For docker, any other source is the name of a volume.
  if (!/^[./]/.test(hostPath)) throw invalidValue(SUBJECT, input, 'a host path that starts with / or ./');
  if (mode !== 'ro') throw invalidValue(SUBJECT, input, ':ro at the end, because all members share the same files');
  if (options !== undefined) throw invalidValue(SUBJECT, input, ':ro without other options');
  return { hostPath, target };
}

/** Returns whether a path is the target of a host file, or is inside it. */
export const isMountedAt = (path: string, { target }: HostFile): boolean => `${path}/`.startsWith(`${target}/`);

function parseHostFiles(input: string): HostFile[] {
  const files: HostFile[] = [];
  for (const entry of new Set(input.split(SEPARATOR))) {
    if (entry === '' || entry === 'none') continue;
    const file = parseHostFile(entry);
    const overlapping = files.find((other) => isMountedAt(file.target, other) || isMountedAt(other.target, file));
    if (overlapping) throw new InvalidValueError(SUBJECT, entry, `overlaps the volume at ${overlapping.target}`);
    files.push(file);
  }
  return files.sort((a, b) => (a.target < b.target ? -1 : 1));
}

export const formatHostFile = ({ hostPath, target }: HostFile): string => `${hostPath}:${target}:ro`;

export const HOST_FILES: ValueKind<readonly HostFile[]> = {
  allowed: ALLOWED,
  parse: parseHostFiles,
  format: (files) => files.map(formatHostFile).join() || 'none',
};

/** Returns the settings with their relative host paths resolved against a folder. */
export function withAbsoluteHostPaths<T extends { readonly volume?: readonly HostFile[] }>(
  settings: T,
  folder: string,
): T {
  if (!settings.volume) return settings;
  const volume = settings.volume.map(({ hostPath, target }) => ({ hostPath: resolve(folder, hostPath), target }));
  return { ...settings, volume };
}

export const toReadOnlyMount = ({ hostPath, target }: HostFile): VolumeMount => ({ hostPath, target, readOnly: true });
