/** The parsed content of a configuration file, independent of its format. */
import { appOf, parseKey } from '../store/keys.js';
import type { Collections, ValueType } from '../store/types.js';
import type { Ambiguity } from './missing-spaces.js';
import { invalidValue } from '../../../errors.js';

/** With `--app`, `yaml` and `json` are read as Spring reads them. `plain-yaml` gives no key a special meaning. */
export const FILE_FORMATS = ['yaml', 'plain-yaml', 'json', 'properties', 'dotenv'] as const;
export type FileFormat = (typeof FILE_FORMATS)[number];

/** A value in the file. Null stands for `!secret`, which keeps the value that is stored in ZooKeeper. */
export type FileValue = Buffer | null;

/** The type that a file states for a value. Null states that it has none, as for `!!binary`. */
export type StatedType = ValueType | null;

export interface KeyOrigin {
  readonly line: number;
  /** The key's name before the slashes that it has in the file are converted to dots. */
  readonly name: string;
}

export interface FileEntry extends KeyOrigin {
  readonly key: string;
  readonly value: FileValue;
  readonly type?: StatedType;
}

export interface ConfigurationFile {
  /** The applications in the file, which are the first parts of the keys. Includes applications without keys. */
  readonly apps: ReadonlySet<string>;
  readonly values: ReadonlyMap<string, FileValue>;
  /** The types of the values. Properties, dotenv and `!secret` state none, so those keys keep theirs. */
  readonly types: ReadonlyMap<string, StatedType>;
  /** The lists and empty objects of a JSON or YAML file. */
  readonly collections: Collections;
  /** The lengths of the lists in the file, by key. */
  readonly lists: ReadonlyMap<string, number>;
  readonly origins: ReadonlyMap<string, KeyOrigin>;
  /** A message for each pair of names that would be stored as the same key. Such a file is rejected. */
  readonly collisions: readonly string[];
  /** Warnings about keys that are stored differently than their format specifies. They never contain values. */
  readonly warnings: readonly string[];
  /** The places where a space may be missing after a colon. */
  readonly ambiguities: readonly Ambiguity[];
}

export type FileKeys = Omit<ConfigurationFile, 'ambiguities'>;

export type { Assignment, ReportProblem } from '../../../runtime/text/parse-properties.js';

export const MAX_KEYS = 100_000;
/** The size limit of all values. It applies after aliases and variables are expanded, which can multiply the size. */
export const MAX_MEGABYTES = 64;

export const LONE_SURROGATE_PROBLEM = String.raw`a \u escape is an unpaired surrogate, which UTF-8 cannot store`;

/** Creates the entry for a `path` that starts with the application. Throws `usage` if it is not a valid key. */
export function entryOf(path: string, line: number, value: FileValue, type?: StatedType): FileEntry {
  return { key: parseKey(path), name: path.replace(/[./]/, '/'), line, value, type };
}

export function checkApplicationName(app: string | undefined): void {
  if (app !== undefined && appOf(parseKey(app)) !== app)
    throw invalidValue('Application', app, 'a name without dots or slashes');
}
