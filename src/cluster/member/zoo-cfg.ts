/**
 * Generates and checks a member's zoo.cfg. Pure.
 *
 * ZooKeeper rewrites zoo.cfg when it starts: it moves `server.*` lines to `zoo.cfg.dynamic.<version>` and adds
 * `dynamicConfigFile`. So zkd manages only the static keys, and compares parsed keys instead of the file's text.
 */
import { createHash } from 'node:crypto';
import { unescape } from '../../runtime/text/parse-properties.js';
import { ADMIN_ZOO_CFG, hasAdminServer } from '../model/admin-server.js';
import { hasAlias, omitsClientParts } from '../model/alias.js';
import { TLS_FILE } from '../model/names.js';
import { isStandalone, serverLines, desiredMembers, type DesiredMember } from '../model/members.js';
import { revealSecrets, type PrivateValues } from '../model/private-values.js';
import type { EnsembleRecord } from '../model/record.js';
import { isTlsOnly, type Security } from '../model/security.js';
import { digestAlgorithm, isGarbledInZooCfg, isJavaProperty, isMovedToProperty } from '../model/server-settings.js';
import type { Settings } from '../model/settings.js';

/**
 * The four-letter words zkd may always use: the first three report health, `cons` and `dump` list the sessions of a
 * server.
 */
export const BASIC_FOUR_LETTER_WORDS = ['srvr', 'mntr', 'conf', 'cons', 'dump'] as const;
/** The words that other tools need: health checks and Solr send `ruok` or `stat`, and kazoo sends `envi`. */
const COMMON_WORDS = ['ruok', 'stat', 'envi'];
/** All allowed words. zkd sends `wchc` (watches) only on request, and `hash` (digests) if the members' data differs. */
const WHITELISTED_WORDS = [...BASIC_FOUR_LETTER_WORDS, 'wchc', ...COMMON_WORDS, 'hash'];
const DIGEST_KEY = 'DigestAuthenticationProvider.superDigest';
const PORT_KEY = 'clientPort';
const WHITELIST_KEY = '4lw.commands.whitelist';

/**
 * Returns the digest that ZooKeeper's `DigestAuthenticationProvider` expects for a credential `user:password`, which is
 * `user:base64(hash(user:password))` with the ensemble's algorithm. Never print the digest: it allows offline guessing.
 */
export function superDigest(credential: string, algorithm = 'sha1'): string {
  const [user = ''] = credential.split(':');
  return `${user}:${createHash(algorithm).update(credential).digest('base64')}`;
}

/** Returns the words that every member allows, and those that the user has added. */
function formatWhitelist(userWords = ''): string {
  const words = userWords.split(',').map((word) => word.trim());
  return words.includes('*') ? '*' : [...new Set([...WHITELISTED_WORDS, ...words.filter(Boolean)])].join(',');
}

/** Creates a credential from 24 random bytes. */
export const superCredential = (random: Buffer): string => `super:${random.toString('base64url')}`;

/**
 * Returns the settings for a server's configuration. An ensemble that was resized once stays resizable, even with a
 * single member.
 */
export const serverSettings = (
  { settings, membership, security }: EnsembleRecord,
  { internalPort }: DesiredMember,
  privateValues: PrivateValues,
): ServerSettings => ({
  ...revealSecrets(settings, privateValues),
  ...(membership && { growable: true }),
  internalPort,
  ...(security && { security }),
});

type ServerSettings = Settings & { readonly internalPort: number; readonly security?: Security };

const tlsSettings = ({ step }: Security, port: number): Readonly<Record<string, string>> => ({
  serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
  // Without this provider, TLS clients are disconnected during a conversion.
  'authProvider.x509': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
  // Without this list, ZooKeeper 3.9 rejects the Java client 3.8.
  'ssl.enabledProtocols': 'TLSv1.3,TLSv1.2',
  'ssl.keyStore.location': TLS_FILE.member,
  'ssl.trustStore.location': TLS_FILE.users,
  // Without reloading, the server rejects users that were added to the trust store after it started.
  'client.certReload': 'true',
  'ssl.quorum.keyStore.location': TLS_FILE.member,
  'ssl.quorum.trustStore.location': TLS_FILE.ca,
  // The ensemble's CA signs no user certificates, so a user cannot pose as a member, and members do not need to verify
  // host names.
  'ssl.quorum.hostnameVerification': 'false',
  // Without these two settings, a partitioned leader blocks writes for twice as long.
  'leader.closeSocketAsync': 'true',
  'learner.closeSocketAsync': 'true',
  ...(step !== 'prepared' && { sslQuorum: 'true' }),
  ...(step === 'only'
    ? { secureClientPort: String(port) }
    : { portUnification: 'true', 'client.portUnification': 'true' }),
});

export const DEFAULT_SYNC_LIMIT = '5';
/** Each start writes a snapshot and purges, so with ZooKeeper's three, a few restarts would end the history. */
export const DEFAULT_KEPT_SNAPSHOTS = '10';

/** Returns the static settings that zkd manages, in the order in which they are written. */
export function staticSettings(settings: ServerSettings, credential: string): ReadonlyMap<string, string> {
  return new Map([
    ['dataDir', '/data'],
    ['dataLogDir', '/datalog'],
    ['tickTime', String(settings.tickTimeMs)],
    ['initLimit', '10'],
    ['syncLimit', DEFAULT_SYNC_LIMIT],
    ['autopurge.snapRetainCount', DEFAULT_KEPT_SNAPSHOTS],
    ['autopurge.purgeInterval', '1'],
    // All clients on a host share the network gateway's address, so a limit per address would apply to all of them
    // together.
    ['maxClientCnxns', '0'],
    // A single server that may grow later must not start in standalone mode, because it could not be reconfigured.
    ['standaloneEnabled', String(isStandalone({ settings }))],
    // A server that has lost its data does not vote until it has synced from a leader (ADR 5).
    ...(isStandalone({ settings }) ? [] : [['db.autocreate', 'false'] as const]),
    ['reconfigEnabled', 'true'],
    ...Object.entries(hasAdminServer(settings) ? ADMIN_ZOO_CFG : { 'admin.enableServer': 'false' }),
    [WHITELIST_KEY, formatWhitelist(settings.set[WHITELIST_KEY])],
    [DIGEST_KEY, superDigest(credential, digestAlgorithm(settings.set))],
    // With an alias, the plain client port is set here. Without one, it is part of the member's `server.N` line.
    ...(hasAlias(settings) && !isTlsOnly(settings) ? [[PORT_KEY, String(settings.internalPort)] as const] : []),
    ...Object.entries(settings.security ? tlsSettings(settings.security, settings.internalPort) : {}),
    ...Object.entries(settings.set).filter(([key]) => key !== WHITELIST_KEY && !isJavaProperty(key)),
  ]);
}

/** Returns the static settings that are in zoo.cfg itself. `property-files.ts` passes the others. */
const listFileSettings = (settings: ServerSettings, credential: string): [string, string][] =>
  [...staticSettings(settings, credential)].filter(([key, value]) => !isMovedToProperty(key, value));

/** Returns the static settings that all members share, without the digest and other secrets. */
export function zooCfgSettings(record: EnsembleRecord): Record<string, string> {
  const [member] = desiredMembers(record);
  const entries = member ? staticSettings(serverSettings(record, member, new Map()), '') : [];
  return Object.fromEntries([...entries].filter(([key]) => key !== DIGEST_KEY && key !== 'secureClientPort'));
}

/** Formats one line. Without the escapes, a value could add another line, or join the next one with a backslash. */
function formatProperty([key, value]: readonly [string, string]): string {
  const escaped = value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  return `${key}=${escaped.replaceAll(/[\u0080-\uffff]/g, toUnicodeEscape)}`;
}

const toUnicodeEscape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Formats the static settings of zoo.cfg without the digest, for members that add the digest themselves. */
export const formatSettings = (settings: ServerSettings): string =>
  listFileSettings(settings, '')
    .filter(([key]) => key !== DIGEST_KEY)
    .map((entry) => `${formatProperty(entry)}\n`)
    .join('');

/** Formats zoo.cfg for the first start. */
export function formatZooCfg(settings: ServerSettings, members: readonly DesiredMember[], credential: string): string {
  const lines = listFileSettings(settings, credential).map(formatProperty);
  const servers = serverLines(members, omitsClientParts({ settings, security: settings.security }));
  return `${[...lines, ...servers].join('\n')}\n`;
}

/**
 * Parses a properties file, as far as zoo.cfg uses the format: comments, blank lines, `key=value`, backslash escapes.
 */
export function parseProperties(text: string): ReadonlyMap<string, string> {
  const entries = text.split(/\r?\n/).flatMap((line) => {
    const match = /^([^#!\s=:][^\s=:]*)\s*[=:]\s*(?!\s)(.*)$/.exec(line.trim());
    return match ? [[match[1] ?? '', unescape(match[2] ?? '')] as const] : [];
  });
  return new Map(entries);
}

const KEY_OF_LINE = /^\s*([^#!\s=:][^\s=:]*)\s*[=:]/;

/**
 * Updates zoo.cfg after a change of the settings. Changes or removes only keys that still have the value zkd last
 * wrote; manual edits and all other lines are kept. Updates server lines only if ZooKeeper has not moved them to
 * another file.
 */
export function updateZooCfg(
  text: string,
  written: string,
  desired: string,
): { readonly text: string; readonly changed: readonly string[] } {
  const actual = parseProperties(text);
  const last = parseProperties(written);
  const next = parseProperties(desired);
  const isInDynamicFile = (key: string): boolean => key.startsWith('server.') && !actual.has(key);
  // ZooKeeper itself removes `clientPort` if the server list contains the port, so a missing `clientPort` is not a
  // manual edit. Nor is a value that it has garbled.
  const isChangedByServer = (key: string): boolean => key === PORT_KEY || isGarbledInZooCfg(last.get(key) ?? '');
  const isEdited = (key: string): boolean => !isChangedByServer(key) && actual.get(key) !== last.get(key);
  const changed = [...new Set([...last.keys(), ...next.keys()])].filter(
    (key) => !isEdited(key) && actual.get(key) !== next.get(key) && !isInDynamicFile(key),
  );
  const keptLines = text.split(/\r?\n/).filter((line) => {
    const key = KEY_OF_LINE.exec(line)?.[1];
    return line !== '' && (key === undefined || !changed.includes(key));
  });
  const added = changed.flatMap((key) => (next.has(key) ? [formatProperty([key, next.get(key) ?? ''])] : []));
  return { text: `${[...keptLines, ...added].join('\n')}\n`, changed };
}

/** Returns zoo.cfg with this plain client port. */
export function withClientPort(text: string, port: number): string {
  const otherLines = text.split(/\r?\n/).filter((line) => line !== '' && KEY_OF_LINE.exec(line)?.[1] !== PORT_KEY);
  return `${[...otherLines, `${PORT_KEY}=${port}`].join('\n')}\n`;
}

/** The problems of a member's configuration. */
export interface ConfigurationCheck {
  /** Whether zoo.cfg or myid is missing, which means that the member was never completely configured. */
  readonly missing: boolean;
  /** The content of myid if it belongs to another member. */
  readonly wrongMyid: string | null;
  /** The keys that zkd manages and whose values were edited by hand. */
  readonly edited: readonly string[];
}

/** Compares a member's configuration with the desired one. Keys from `--set` count as managed by zkd. */
export function checkConfiguration(
  read: { readonly zooCfg: string | undefined; readonly myid: string | undefined },
  desired: { readonly id: number; readonly settings: ServerSettings; readonly credential: string },
): ConfigurationCheck {
  const actual = parseProperties(read.zooCfg ?? '');
  const edited = listFileSettings(desired.settings, desired.credential)
    .filter(([key, value]) => actual.get(key) !== value)
    .map(([key]) => key);
  const myid = read.myid?.trim();
  return {
    missing: read.zooCfg === undefined || myid === undefined,
    wrongMyid: myid !== undefined && myid !== String(desired.id) ? myid : null,
    edited: read.zooCfg === undefined ? [] : edited,
  };
}
