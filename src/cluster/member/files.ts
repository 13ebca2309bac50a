/** Describes the files of a member. */
import type { FileEntry } from '../../engine/index.js';
import { formatIdentity, formatKeys, formatTrustStore, trustedCaCertificate, type Keys } from '../model/keys.js';
import type { DesiredMember } from '../model/members.js';
import { TLS_FILE, INITIALIZE_FILE, MYID_FILE } from '../model/names.js';
import { formatPrivateFile, privateFilePath, type PrivateValues } from '../model/private-values.js';
import { formatRecordFile, RECORD_FILE } from '../model/record-file.js';
import type { EnsembleRecord } from '../model/record.js';
import { formatJavaSettings } from './client-settings.js';
import { logLevelFiles } from './log-level.js';
import { CREDENTIAL_FILE, type Secrets } from './secrets.js';
import { formatZooCfg, serverSettings } from './zoo-cfg.js';

/** The uid and gid of the official image's `zookeeper` user. */
export const ZOOKEEPER_UID = 1000;

export const FILE_OWNER = { uid: ZOOKEEPER_UID, gid: ZOOKEEPER_UID };
export const ZOO_CFG = '/conf/zoo.cfg';
/** A copy of zoo.cfg as zkd last wrote it, used to distinguish manual edits from settings that zkd has to update. */
export const WRITTEN_ZOO_CFG = '/conf/zoo.cfg.zkd';
export const JAVA_SECURITY = '/conf/java.security';

/**
 * Settings that limit Java's DNS cache. Two members may swap IP addresses in a restart. A server that has cached the
 * old addresses would follow the wrong leader, and permanently reject the right one. Java also caches a failed lookup
 * for ten seconds, and that time can be changed only in a file.
 */
const DNS_CACHE_SETTINGS = 'networkaddress.cache.ttl=0\nnetworkaddress.cache.negative.ttl=1\n';

export type ConfFile = FileEntry & { readonly content: string; readonly isSecret?: boolean };

export const publicFile = (path: string, content: string): ConfFile => ({ path, content, mode: 0o644, ...FILE_OWNER });
export const secretFile = (path: string, content: string): ConfFile => ({
  path,
  content,
  mode: 0o600,
  ...FILE_OWNER,
  isSecret: true,
});

export const privateValueFiles = (values: PrivateValues): ConfFile[] =>
  Array.from(values, ([id, option]) => secretFile(privateFilePath(id), formatPrivateFile(option)));

/** Returns the file that replaces an obsolete value, because an engine cannot delete a file in a stopped container. */
export const emptiedValueFile = (id: string): ConfFile => secretFile(privateFilePath(id), '');

/**
 * Returns the files that a member needs in /conf, except for zoo.cfg, its host aliases and the files from its image.
 * The result applies both to a single engine and to a swarm. A secure member gets a new certificate on each call.
 */
export async function confFiles(member: DesiredMember, record: EnsembleRecord, secrets: Secrets): Promise<ConfFile[]> {
  const { security, settings } = record;
  const commonFiles = [
    publicFile(JAVA_SECURITY, DNS_CACHE_SETTINGS),
    ...logLevelFiles(settings.logLevel).map(({ path, content }) => publicFile(path, content)),
    ...privateValueFiles(await secrets.privateValues(record)),
  ];
  const keys = await secrets.keys();
  if (!security || !keys) return commonFiles;
  const { container, host } = member;
  const clientFacingNames = [
    settings.bind,
    ...(host ? [host.name, host.address] : []),
    ...security.engineNames,
    ...settings.tlsName,
    ...settings.alias,
  ];
  const names = new Set([
    container,
    'localhost',
    '127.0.0.1',
    ...clientFacingNames.filter((name) => name !== '0.0.0.0'),
  ]);
  const { issueMember } = await import('./certificates.js');
  return [
    ...commonFiles,
    secretFile(TLS_FILE.keys, formatKeys(keys)),
    secretFile(TLS_FILE.member, formatIdentity(await issueMember(keys, [...names]))),
    publicFile(TLS_FILE.ca, trustedCaCertificate(keys, security)),
    publicFile(TLS_FILE.users, formatTrustStore(keys, security)),
    publicFile(TLS_FILE.zkCli, formatJavaSettings({ identity: TLS_FILE.member, ca: TLS_FILE.ca })),
  ];
}

export const credentialFile = (credential: string): FileEntry => secretFile(CREDENTIAL_FILE, `${credential}\n`);

/** Returns the copy of the record, from which zkd can restore labels that were lost. */
export const recordFile = (record: EnsembleRecord): FileEntry => ({
  path: RECORD_FILE,
  content: formatRecordFile(record),
  mode: 0o600,
  ...FILE_OWNER,
});

export const nextKeysFile = (keys: Keys): FileEntry => secretFile(TLS_FILE.nextKeys, formatKeys(keys));

/** Returns the file entries for zoo.cfg and for the copy of what zkd wrote. */
export const zooCfgFiles = (text: string, desired: string): FileEntry[] => [
  { path: WRITTEN_ZOO_CFG, content: desired, mode: 0o600, ...FILE_OWNER },
  { path: ZOO_CFG, content: text, mode: 0o600, ...FILE_OWNER },
];

export const directoryEntry = (path: string): FileEntry => ({ path, mode: 0o755, ...FILE_OWNER });

/** Returns the files for a member's data volumes. The directories are included so that ZooKeeper's user owns them. */
export function dataFiles(member: DesiredMember): FileEntry[] {
  return [
    directoryEntry('/data'),
    directoryEntry('/datalog'),
    { path: INITIALIZE_FILE, content: '', mode: 0o644, ...FILE_OWNER },
    { path: MYID_FILE, content: `${member.id}\n`, mode: 0o644, ...FILE_OWNER },
  ];
}

/** Returns all files that a member needs before its first start. */
export async function memberFiles(
  member: DesiredMember,
  members: readonly DesiredMember[],
  record: EnsembleRecord,
  secrets: Secrets,
  additionalFiles: readonly FileEntry[],
): Promise<FileEntry[]> {
  const [credential, memberConf] = await Promise.all([secrets.credential(), confFiles(member, record, secrets)]);
  const settings = serverSettings(record, member, await secrets.privateValues(record));
  const zooCfg = formatZooCfg(settings, members, credential);
  return [
    directoryEntry('/conf'),
    ...dataFiles(member),
    recordFile(record),
    credentialFile(credential),
    ...additionalFiles,
    ...memberConf,
    // zoo.cfg is written last, so if it exists, all other files do too.
    ...zooCfgFiles(zooCfg, zooCfg),
  ];
}
