/** Validates the values that users pass directly to ZooKeeper and Java with `--set` and `--java-options`. Pure. */
import { invalidValue, InvalidValueError, ZkdError } from '../../errors.js';
import { findMisreading } from './misread-values.js';
import { findValueProblem, isGarbledInZooCfg, isJavaProperty, isMovedToProperty } from './server-settings.js';
import { findPropertySyntax, findSettingSyntax, type Syntax } from './setting-syntax.js';
import { isSecretSetting } from '../../runtime/text/redact.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';

/** zoo.cfg keys that zkd or ZooKeeper itself writes, and what to use instead. */
const MANAGED_KEYS: readonly (readonly [RegExp, string])[] = [
  [/^(dataDir|dataLogDir|dynamicConfigFile|reconfigEnabled|skipACL)$/i, 'zkd sets it itself'],
  [/^clientPort(Address)?$/i, 'use --client-port and --bind'],
  [/^tickTime$/i, 'use --tick-time'],
  [/^standaloneEnabled$/i, 'use --growable'],
  [/^(server|group|weight)\./i, 'use --size and --observers'],
  [/^(zookeeper\.)?DigestAuthenticationProvider\.superDigest$/i, 'zkd creates its own credential'],
  [/^peerType$/i, 'use --observers'],
];

/** Returns what to use instead of a setting that zkd or ZooKeeper manages; undefined for all others. */
export const findAlternative = (key: string): string | undefined =>
  MANAGED_KEYS.find(([pattern]) => pattern.test(key.replace(/^zookeeper\./, '')))?.[1];

/** Returns `-D` options for the settings from `--set` that take effect only as Java properties. */
export const javaProperties = (set: Readonly<Record<string, string>>): string[] =>
  Object.entries(set).flatMap(([key, value]) =>
    isJavaProperty(key) && findAlternative(key) === undefined ? [`-D${key}=${value}`] : [],
  );

export const isSettingName = (key: string): boolean => /^[A-Za-z0-9][\w.-]*$/.test(key);

/**
 * Returns why an entry must not reach zoo.cfg or Java's command line, or undefined. Every release has applied these
 * rules to `--set`, so they also hold for stored settings. The result never repeats the value.
 */
export function findEntryProblem(key: string, value: string): string | undefined {
  if (!isSettingName(key) || /[\r\n\0]/.test(value)) return 'is not valid: use key=value on one line, as in zoo.cfg';
  // The first release stored keys with the prefix "zookeeper.". A managed key has no effect in that form.
  const alternative = MANAGED_KEYS.find(([pattern]) => pattern.test(key))?.[1];
  if (alternative !== undefined) return `is not allowed: ${alternative}`;
  if (isJavaProperty(key) && /\s/.test(value))
    return 'is not valid: as a Java option, its value must not contain spaces';
  return undefined;
}

/**
 * Parses one `key=value` for zoo.cfg, and throws `usage` if it is not valid. Errors never repeat the value or anything
 * else after the key, because that text may be a mistyped secret.
 */
export function parseZooSetting(input: string): readonly [string, string] {
  const match = /^([^=]*)=([^\r\n\0]*)$/.exec(input);
  const [, key = '', rawValue = ''] = match ?? [];
  if (!isSettingName(key)) {
    const [start = ''] = /^[^\s=:]*/.exec(input) ?? [];
    throw invalidValue('Setting', start, 'key=value on one line, as in zoo.cfg');
  }
  // ZooKeeper itself adds this prefix to the keys of zoo.cfg that it passes on as Java properties.
  const name = key.replace(/^zookeeper\./, '');
  const value = rawValue.trim();
  const entryProblem = findEntryProblem(name, value);
  if (entryProblem !== undefined) throw new InvalidValueError('Setting', key, entryProblem);
  const valueProblem = findValueProblem(name, value);
  if (valueProblem !== undefined) throw new InvalidValueError('Setting', key, `is not valid: ${valueProblem}`);
  return [name, value];
}

/** Parses `--java-options`. Throws `usage` for anything but unquoted options. */
export function parseJavaOptions(input: string): string | null {
  const text = input.trim();
  if (text === '' || text === 'none') return null;
  const nonOption = text.split(/\s+/).find((option) => !option.startsWith('-'));
  if (nonOption !== undefined || /["'\\]/.test(text))
    throw new ZkdError('usage', 'Java options are not valid: use options that start with "-", without quotes');
  return text;
}

/** Returns the names and values of the properties that Java options set. */
function listJavaProperties(javaOptions: string | null): (readonly [string, string])[] {
  const matches = (javaOptions ?? '').matchAll(/(?<!\S)-D([^=\s]+)=?(\S*)/g);
  return Array.from(matches, ([, name = '', value = '']) => [name, value]);
}

/** Returns the keys and values that Java options give to ZooKeeper, without the prefix "zookeeper.". */
function listZooKeeperProperties(javaOptions: string | null): (readonly [string, string])[] {
  const properties = listJavaProperties(javaOptions).filter(([name]) => name.startsWith('zookeeper.'));
  return properties.map(([name, value]) => [name.replace(/^zookeeper\./, ''), value]);
}

interface CustomSettings {
  readonly set?: Readonly<Record<string, string>>;
  readonly javaOptions?: string | null;
}

/** Returns warnings about values that have a surprising effect, or none. A warning never reveals a secret. */
export function findCustomSettingWarnings({ set = {}, javaOptions = null }: CustomSettings): string[] {
  const garbled = Object.entries(set).filter(
    ([key, value]) => isGarbledInZooCfg(value) && !isJavaProperty(key) && !isMovedToProperty(key, value),
  );
  return [
    ...garbled.map(
      ([key]) =>
        `Setting "${key}" has a backslash or a character outside ASCII, which ZooKeeper garbles when it rewrites zoo.cfg`,
    ),
    ...findMisreadValues({ set, javaOptions }).map(({ message }) => message),
    ...findJavaOptionWarnings(javaOptions),
  ];
}

interface MisreadValue {
  /** Identifies the setting together with its value. */
  readonly entry: string;
  readonly message: string;
}

/** Returns the values that the server does not read as they are meant. */
export function findMisreadValues({ set = {}, javaOptions = null }: CustomSettings): MisreadValue[] {
  return [...findMisreadSettings(set), ...findMisreadProperties(javaOptions)];
}

function findMisreadSettings(set: Readonly<Record<string, string>>): MisreadValue[] {
  // An empty value removes the setting.
  const entries = Object.entries(set).filter(([, value]) => value !== '');
  return entries.flatMap(([key, value]) => {
    const problem = describeMisreading(findSettingSyntax(key), key, value);
    return problem === undefined ? [] : [{ entry: `${key}=${value}`, message: `Setting "${key}" ${problem}` }];
  });
}

function findMisreadProperties(javaOptions: string | null): MisreadValue[] {
  // Java uses the last of several options for one property.
  const values = new Map(listJavaProperties(javaOptions));
  return [...values].flatMap(([name, value]) => {
    const problem = describeMisreading(findPropertySyntax(name), name, value);
    return problem === undefined ? [] : [{ entry: `-D${name}=${value}`, message: `Java option -D${name} ${problem}` }];
  });
}

/** Throws `usage` for the passed values that the server would misread, unless one of the `stored` settings has them. */
export function rejectMisreadValues(passed: CustomSettings, stored: readonly CustomSettings[] = []): void {
  const storedEntries = stored.flatMap(findMisreadValues).map(({ entry }) => entry);
  const added = findMisreadValues(passed).filter(({ entry }) => !storedEntries.includes(entry));
  if (added.length > 0) throw new ZkdError('usage', added.map(({ message }) => message).join('\n'));
}

function describeMisreading(syntax: Syntax | undefined, key: string, value: string): string | undefined {
  const misreading = syntax && findMisreading(syntax, value);
  if (!misreading) return undefined;
  const { problem, allowed, spelling = allowed } = misreading;
  return `${problem}; write ${isSecretSetting(key, value) ? allowed : spelling}`;
}

function findJavaOptionWarnings(javaOptions: string | null): string[] {
  return listZooKeeperProperties(javaOptions).flatMap(([key, value]) => {
    const subject = `Java option -Dzookeeper.${key}`;
    if (key === 'skipACL' && value === 'yes') return [`${subject} lets every client read and change all znodes`];
    if (key === '4lw.commands.whitelist')
      return [
        `${subject} has no effect, because zkd sets that list itself, with ruok and the other common words. To add words, use --set 4lw.commands.whitelist=WORDS`,
      ];
    if (key !== 'DigestAuthenticationProvider.superDigest') return [];
    return [`${subject} has no effect, because zkd's own super user overrides it. To ignore ACLs, use --super-user`];
  });
}

/** Matches the keys that `--secure` sets, and those that could bypass it. */
const TLS_KEY =
  /^(secureClientPort.*|serverCnxnFactory|authProvider\.x509|sslQuorum|ssl\.(quorum\.)?((key|trust)Store\..*|authProvider|context\..*)|ssl\.enabledProtocols|ssl\.quorum\.hostnameVerification|.*(clientAuth|portUnification|closeSocketAsync)|admin\.enableServer|observerMasterPort)$/i;

/** Throws `usage` if a setting conflicts with `--secure`. A plain ensemble may use these settings for its own TLS. */
export function assertNoTlsSettings(set: Readonly<Record<string, string>>, javaOptions: string | null): void {
  const entries = [...Object.entries(set), ...listZooKeeperProperties(javaOptions)];
  // Kafka's stock file turns the AdminServer off, as zkd does.
  const isHarmless = (name: string, value: string): boolean => name === 'admin.enableServer' && value === 'false';
  const [key] = entries.find(([name, value]) => TLS_KEY.test(name) && !isHarmless(name, value)) ?? [];
  if (key === undefined) return;
  throw new ZkdError('usage', `Setting "${key}" cannot be used with --secure: zkd manages the ports and TLS itself`, {
    suggestions: key in set ? [advice`To remove it from an existing ensemble, pass ${cmd`--set ${key}=`}`] : [],
  });
}
