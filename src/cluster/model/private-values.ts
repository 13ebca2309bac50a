/**
 * Keeps secrets out of an ensemble's settings (ADR 40). A value of `--set` or a Java option that looks secret is
 * replaced with a reference, such as `<private:3fa19c2e>`. Only the members' private files have the value itself. Pure.
 */
import { createHash } from 'node:crypto';
import { containsSecret, endsLikeSecret, isSecretSetting } from '../../runtime/text/redact.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { isDefinedSetting } from './server-settings.js';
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
  /** Whether the entry is concealed wherever it comes from. */
  readonly isSecret: boolean;
  /** Whether the entry is concealed if it is new. An ensemble that has it as text keeps it so, and needs no restart. */
  readonly isSecretIfNew: boolean;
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

const hasSecretEnding = (key: string, value: string): boolean =>
  value !== '' && endsLikeSecret(key) && !isDefinedSetting(key);

function toSetEntry(key: string, value: string): CustomEntry {
  const prefix = `-D${key}=`;
  const isSecret = isSecretSetting(key, value);
  const isSecretIfNew = isSecret || hasSecretEnding(key, value);
  return { name: String(cmd`--set ${key}`), option: `${prefix}${value}`, prefix, isSecret, isSecretIfNew };
}

function toJavaEntry(option: string): CustomEntry {
  const [name = '-option'] = OPTION_NAME.exec(option) ?? [];
  const [, key, value = ''] = PROPERTY.exec(option) ?? [];
  const isSecret = key === undefined ? containsSecret(option) : isSecretSetting(key, value);
  const isSecretIfNew = isSecret || hasSecretEnding(key ?? '', value);
  return { name: String(cmd`--java-options ${name}`), option, prefix: `${name}=`, isSecret, isSecretIfNew };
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

export function listEntries({ set = {}, javaOptions }: CustomSettings): CustomEntry[] {
  const options = javaOptions?.match(/\S+/g) ?? [];
  return [...Object.entries(set).map(([key, value]) => toSetEntry(key, value)), ...options.map(toJavaEntry)];
}

const isPrivate = ({ option, isSecretIfNew }: CustomEntry): boolean =>
  isSecretIfNew || referenceIn(option) !== undefined;

/** Returns whether the settings contain a secret, or a reference to one. */
export const hasPrivateEntries = (settings: CustomSettings): boolean => listEntries(settings).some(isPrivate);

export const listReferences = (settings: CustomSettings): PrivateReference[] =>
  listEntries(settings).flatMap(({ name, option }) => {
    const id = referenceIn(option);
    return id === undefined ? [] : [{ id, name }];
  });

/** Replaces each secret with a reference that has the id from `chooseId`. Without an id, the entry stays. */
export function concealSecrets<T extends CustomSettings>(
  settings: T,
  chooseId: (entry: CustomEntry, position: number) => string | undefined,
): ConcealedSettings<T> {
  const privateValues = new Map<string, string>();
  const countsByName = new Map<string, number>();
  const concealed = mapEntries(settings, (entry) => {
    if (!entry.isSecretIfNew || referenceIn(entry.option) !== undefined) return entry.option;
    const position = countsByName.get(entry.name) ?? 0;
    const id = chooseId(entry, position);
    if (id === undefined) return entry.option;
    countsByName.set(entry.name, position + 1);
    privateValues.set(id, entry.option);
    return `${entry.prefix}<private:${id}>`;
  });
  return { settings: concealed, privateValues };
}

/** The id depends on `owner` and not on the value, so it reveals nothing, and is the same in all labels of an owner. */
const deriveId = (owner: string, { name }: CustomEntry, position: number): string =>
  createHash('sha256').update(`${owner} ${name} ${position}`).digest().toString('hex', 0, PRIVATE_ID_BYTES);

/** Conceals all secrets of settings that are about to be stored without their values. */
export const concealStoredSecrets = <T extends CustomSettings>(settings: T, owner: string): ConcealedSettings<T> =>
  concealSecrets(settings, (entry, position) => deriveId(owner, entry, position));

/** Conceals the secrets that zkd 0.5.0 and earlier have stored as plain text. */
export const concealReleasedSecrets = <T extends CustomSettings>(settings: T, owner: string): ConcealedSettings<T> =>
  concealSecrets(settings, (entry, position) => (entry.isSecret ? deriveId(owner, entry, position) : undefined));

/**
 * Conceals the secrets that an ensemble keeps as text, for output. No member has a file for these references, so they
 * must not be stored. Their ids differ from those of {@link concealReleasedSecrets}.
 */
export const concealOldSecrets = <T extends CustomSettings>(settings: T, owner: string): ConcealedSettings<T> =>
  concealStoredSecrets(settings, `${owner} text`);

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
