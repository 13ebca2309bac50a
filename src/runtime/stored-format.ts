/**
 * Versions of stored formats. What zkd stores on engines and in ZooKeeper outlives the zkd version that wrote it.
 * Each format has a version number, which is raised when the format changes. Data without a number is version 1.
 * docs/development/stored-formats.md lists the formats.
 */
import { ZkdError } from '../errors.js';

export interface FormatVersions {
  /** The version as it was read from the stored data. It has not been validated. */
  readonly version: unknown;
  /** The latest version that this zkd can read. */
  readonly known: number | string;
}

/**
 * Returns an error if the stored version is newer than this zkd can read; otherwise returns undefined. Callers throw
 * the error before they change anything, or only show it if they can continue without the data. `details` is added to
 * the error's details.
 */
export function newerFormatError(
  subject: string,
  { version, known }: FormatVersions,
  details: object = {},
): ZkdError | undefined {
  if (version === undefined || isKnownVersion(version, Number(known))) return undefined;
  return new ZkdError('refused', `${subject} was written by a newer zkd; upgrade zkd to use it`, {
    suggestions: ['Use the version of zkd that wrote it, or a later one'],
    details: { reason: 'newer-format', version, known, ...details },
  });
}

function isKnownVersion(version: unknown, latest: number): boolean {
  const parsedVersion = typeof version === 'string' ? Number(version) : version;
  return (
    typeof parsedVersion === 'number' &&
    Number.isInteger(parsedVersion) &&
    parsedVersion >= 1 &&
    parsedVersion <= latest
  );
}

/** Returns the fields of a stored JSON object; undefined if the data is not a JSON object. */
export function parseStoredObject(data: Uint8Array | string): Readonly<Record<string, unknown>> | undefined {
  try {
    const stored: unknown = JSON.parse(typeof data === 'string' ? data : Buffer.from(data).toString());
    return isObject(stored) ? stored : undefined;
  } catch {
    return undefined;
  }
}

/**
 * The labels that `bin/setup` sets on the images it builds. A container inherits them from its image, so they must not
 * be copied to its replacement, which may use another image.
 */
const IMAGE_LABEL = /^zkd\.(build|[^.]+\.version)$/;

/**
 * Returns the `zkd.*` labels that this version of zkd does not know. A newer zkd has set them on a container, so they
 * must be copied when that container is replaced. `known` lists the labels that the caller sets itself.
 */
export function unknownLabels(
  labels: Readonly<Record<string, string>>,
  known: readonly string[],
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(labels).filter(([key]) => key.startsWith('zkd.') && !known.includes(key) && !IMAGE_LABEL.test(key)),
  );
}

/** Returns whether a parsed value is an object with fields, as opposed to an array or a scalar. */
export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
