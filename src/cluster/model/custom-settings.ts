/** Validates the values that users pass directly to ZooKeeper and Java with `--set` and `--java-options`. Pure. */
import { invalidValue, InvalidValueError, ZkdError } from '../../errors.js';
import { isJavaProperty, findValueProblem } from './server-settings.js';
import { SECRET_KEY } from '../../runtime/text/redact.js';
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
 * Parses one `key=value` for zoo.cfg. Throws `usage` for a key that zkd manages, for the key of a secret, and for a
 * value with a line break. Errors never repeat the value or anything else after the key, because that text may be a
 * mistyped secret.
 */
export function parseZooSetting(input: string): readonly [string, string] {
  const match = /^([^=]*)=([^\r\n\0]*)$/.exec(input);
  const [, key = '', value = ''] = match ?? [];
  if (!isSettingName(key)) {
    const [start = ''] = /^[^\s=:]*/.exec(input) ?? [];
    throw invalidValue('Setting', start, 'key=value on one line, as in zoo.cfg');
  }
  const alternative = findAlternative(key);
  if (alternative !== undefined) throw new InvalidValueError('Setting', key, `is not allowed: ${alternative}`);
  if (SECRET_KEY.test(key)) {
    const reason =
      'settings are stored in labels, which must not contain secrets; use a setting that names a file with the secret, such as ssl.*.passwordPath';
    throw new InvalidValueError('Setting', key, `is not allowed: ${reason}`);
  }
  // ZooKeeper itself adds this prefix to the keys of zoo.cfg that it passes on as Java properties.
  const name = key.replace(/^zookeeper\./, '');
  const problem = findValueProblem(name, value.trim());
  if (problem !== undefined) throw new InvalidValueError('Setting', key, `is not valid: ${problem}`);
  return [name, value.trim()];
}

/**
 * Parses `--java-options`. Throws `usage` for anything but unquoted options. Also throws `usage` for secrets, because
 * settings are stored in labels.
 */
export function parseJavaOptions(input: string): string | null {
  const text = input.trim();
  if (text === '' || text === 'none') return null;
  const nonOption = text.split(/\s+/).find((option) => !option.startsWith('-'));
  if (nonOption !== undefined || /["'\\]/.test(text))
    throw new ZkdError('usage', 'Java options are not valid: use options that start with "-", without quotes');
  if (SECRET_KEY.test(text))
    throw new ZkdError('usage', 'Java options must not contain secrets, because settings are stored in labels');
  return text;
}

/** Matches the keys that `--secure` sets, and those that could bypass it. */
const TLS_KEY =
  /^(secureClientPort.*|serverCnxnFactory|authProvider\.x509|sslQuorum|ssl\.(quorum\.)?((key|trust)Store\..*|authProvider|context\..*)|ssl\.enabledProtocols|ssl\.quorum\.hostnameVerification|.*(clientAuth|portUnification|closeSocketAsync)|admin\.enableServer|observerMasterPort)$/i;

/** Throws `usage` if a setting conflicts with `--secure`. A plain ensemble may use these settings for its own TLS. */
export function assertNoTlsSettings(set: Readonly<Record<string, string>>, javaOptions: string | null): void {
  const properties = Array.from((javaOptions ?? '').matchAll(/-Dzookeeper\.([^=\s]+)/g), ([, key = '']) => key);
  const key = [...Object.keys(set), ...properties].find((name) => TLS_KEY.test(name));
  if (key === undefined) return;
  throw new ZkdError('usage', `Setting "${key}" cannot be used with --secure: zkd manages the ports and TLS itself`, {
    suggestions: key in set ? [advice`To remove it from an existing ensemble, pass ${cmd`--set ${key}=`}`] : [],
  });
}
