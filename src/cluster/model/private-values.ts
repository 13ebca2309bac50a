/**
 * Keeps secrets out of an ensemble's settings (ADR 40). A value of `--set` or a Java option that looks secret is
 * replaced with a reference, such as `<private:3fa19c2e>`. Only the members' private files have the value itself. Pure.
 */
import { createHash } from 'node:crypto';
import { containsSecret, isSecretSetting } from '../../runtime/text/redact.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { ExplicitSettings } from './settings.js';

/** The secrets by the ids of their references. Each is written as a Java option, so `--set a=b` is `-Da=b`. */
export type PrivateValues = ReadonlyMap<string, string>;

type CustomSettings = Pick<ExplicitSettings, 'set' | 'javaOptions'>;

/** One value of `--set`, or one Java option. */
export interface CustomEntry {
  /** Names the entry without its value, such as `--set ssl.keyStore.password`. */
  readonly name: string;
  /** The entry as a Java option. */
  readonly option: string;
  /** The part of the option that precedes a reference. */
  readonly prefix: string;
  readonly isSecret: boolean;
}

export interface PrivateReference {
  readonly id: string;
  /** See {@link CustomEntry.name}. */
  readonly name: string;
}

export interface ConcealedSettings<T> {
  readonly settings: T;
  readonly privateValues: PrivateValues;
}

/** The id is a part of the name of a swarm secret, which has at most 64 characters. */
export const PRIVATE_ID_BYTES = 4;
const REFERENCE = /^[^=]*=<private:([0-9a-f]{8})>$/;
/** Matches the same name in an option and in its concealed form, such as `-javaagent=<private:3fa19c2e>`. */
const OPTION_NAME = /^-(D[\w.-]+(?==)|XX:\w+(?==)|[A-Za-z]+(?=[:=]))/;
const PROPERTY = /^-D([\w.-]+)=(.*)$/s;

export const privateFilePath = (id: string): string => `/conf/zkd-set-${id}`;

const referenceIn = (option: string): string | undefined => REFERENCE.exec(option)?.[1];

function toSetEntry(key: string, value: string): CustomEntry {
  const prefix = `-D${key}=`;
  const isSecret = isSecretSetting(key, value);
  return { name: String(cmd`--set ${key}`), option: `${prefix}${value}`, prefix, isSecret };
}

function toJavaEntry(option: string): CustomEntry {
  const [name = '-option'] = OPTION_NAME.exec(option) ?? [];
  const [, key, value = ''] = PROPERTY.exec(option) ?? [];
  const isSecret = key === undefined ? containsSecret(option) : isSecretSetting(key, value);
  return { name: String(cmd`--java-options ${name}`), option, prefix: `${name}=`, isSecret };
}

/** Returns the settings with the option that `replace` returns for each entry. Undefined removes the entry. */
function mapEntries<T extends CustomSettings>(settings: T, replace: (entry: CustomEntry) => string | undefined): T {
  const { set, javaOptions } = settings;
  const pairs = Object.entries(set ?? {}).flatMap(([key, value]) => {
    const entry = toSetEntry(key, value);
    const option = replace(entry);
    return option === undefined ? [] : [[key, option.slice(entry.prefix.length)] as const];
  });
  // The spaces between the options are kept, because other spaces would count as a change of the setting.
  const options = javaOptions?.replaceAll(/(\S+)(\s*)/g, (_, original: string, spaces: string) => {
    const option = replace(toJavaEntry(original));
    return option === undefined ? '' : `${option}${spaces}`;
  });
  return {
    ...settings,
    ...(set && { set: Object.fromEntries(pairs) }),
    ...(options !== undefined && { javaOptions: options.trimEnd() || null }),
  };
}

function listEntries({ set = {}, javaOptions }: CustomSettings): CustomEntry[] {
  const options = javaOptions?.match(/\S+/g) ?? [];
  return [...Object.entries(set).map(([key, value]) => toSetEntry(key, value)), ...options.map(toJavaEntry)];
}

const isPrivate = ({ option, isSecret }: CustomEntry): boolean => isSecret || referenceIn(option) !== undefined;

/** Returns whether the settings contain a secret, or a reference to one. */
export const hasPrivateEntries = (settings: CustomSettings): boolean => listEntries(settings).some(isPrivate);

export const listReferences = (settings: CustomSettings): PrivateReference[] =>
  listEntries(settings).flatMap(({ name, option }) => {
    const id = referenceIn(option);
    return id === undefined ? [] : [{ id, name }];
  });

/** Replaces each secret with a reference that has the id from `chooseId`. */
export function concealSecrets<T extends CustomSettings>(
  settings: T,
  chooseId: (entry: CustomEntry, position: number) => string,
): ConcealedSettings<T> {
  const privateValues = new Map<string, string>();
  const countsByName = new Map<string, number>();
  const concealed = mapEntries(settings, (entry) => {
    if (!entry.isSecret || referenceIn(entry.option) !== undefined) return entry.option;
    const position = countsByName.get(entry.name) ?? 0;
    countsByName.set(entry.name, position + 1);
    const id = chooseId(entry, position);
    privateValues.set(id, entry.option);
    return `${entry.prefix}<private:${id}>`;
  });
  return { settings: concealed, privateValues };
}

/**
 * Conceals the secrets that zkd 0.5.0 and earlier have stored as plain text. The ids depend on `owner` and not on the
 * values, so they reveal nothing, and all labels of one ensemble lead to the same settings.
 */
export const concealStoredSecrets = <T extends CustomSettings>(settings: T, owner: string): ConcealedSettings<T> =>
  concealSecrets(settings, ({ name }, position) =>
    createHash('sha256').update(`${owner} ${name} ${position}`).digest().toString('hex', 0, PRIVATE_ID_BYTES),
  );

/** Replaces the references with their values. A reference without a value stays. */
export const revealSecrets = <T extends CustomSettings>(settings: T, values: PrivateValues): T =>
  mapEntries(settings, ({ option }) => values.get(referenceIn(option) ?? '') ?? option);

/** Removes the references, and names the entries that had them. */
export function omitReferences<T extends CustomSettings>(settings: T): { settings: T; omitted: string[] } {
  const kept = mapEntries(settings, ({ option }) => (referenceIn(option) === undefined ? option : undefined));
  return { settings: kept, omitted: listReferences(settings).map(({ name }) => name) };
}

/** Returns the argument that passes an option to Java. For a reference, it names the file that has the option. */
export function toJavaArgument(option: string): string {
  const id = referenceIn(option);
  return id === undefined ? option : `@${privateFilePath(id)}`;
}

/** Formats a value as an argument file of Java. */
export const formatPrivateFile = (option: string): string => `"${option.replaceAll(/["\\]/g, '\\$&')}"\n`;

/** Returns the value in a private file; undefined if the file was emptied or is incomplete. */
export function parsePrivateFile(text: string | undefined): string | undefined {
  const [, quoted] = /(?:^|\n)"([^\n]*)"\n$/.exec(text ?? '') ?? [];
  return quoted?.replaceAll(/\\(["\\])/g, '$1');
}
