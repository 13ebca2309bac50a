/** Describes the files of a member. */
import type { FileEntry } from '../../engine/index.js';
import { formatIdentity, formatKeys, formatTrusted, TLS_FILE, trustedAuthority, type Keys } from '../model/keys.js';
import type { WantedMember } from '../model/members.js';
import { INITIALIZE, MYID } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { javaSettings } from './client-settings.js';
import { CREDENTIAL_FILE, type Secrets } from './secrets.js';
import { formatZooCfg, serverSettings } from './zoo-cfg.js';

/** uid and gid of the official image's `zookeeper` user. */
export const ZOOKEEPER_UID = 1000;

export const OWNER = { uid: ZOOKEEPER_UID, gid: ZOOKEEPER_UID };
export const ZOO_CFG = '/conf/zoo.cfg';
/** Copy of zoo.cfg as zkd last wrote it, to tell manual edits from settings that zkd has to update. */
export const WRITTEN_ZOO_CFG = '/conf/zoo.cfg.zkd';
export const JAVA_SECURITY = '/conf/java.security';

/**
 * How long a server keeps the addresses of the others. After a restart, two members may have swapped theirs. A server
 * with the old ones would follow the wrong leader and keep the right one out for good. Java keeps a name that it could
 * not look up for ten seconds, and takes another value only from a file.
 */
const ADDRESS_CACHE = 'networkaddress.cache.ttl=0\nnetworkaddress.cache.negative.ttl=1\n';

export type ConfFile = FileEntry & { readonly content: string; readonly isSecret?: boolean };

const open = (path: string, content: string): ConfFile => ({ path, content, mode: 0o644, ...OWNER });
const secret = (path: string, content: string): ConfFile => ({ path, content, mode: 0o600, ...OWNER, isSecret: true });

/**
 * What a member needs in /conf beside zoo.cfg and the files of its image, wherever it runs. A secure member gets a new
 * certificate each time.
 */
export async function confFiles(
  member: WantedMember,
  { security, settings }: EnsembleRecord,
  secrets: Secrets,
): Promise<ConfFile[]> {
  const cache = open(JAVA_SECURITY, ADDRESS_CACHE);
  const keys = await secrets.keys();
  if (!security || !keys) return [cache];
  const { container, host } = member;
  const dialled = [
    settings.bind,
    ...(host ? [host.name, host.address] : []),
    ...security.engineNames,
    ...settings.tlsName,
    ...settings.alias,
  ];
  const names = new Set([container, 'localhost', '127.0.0.1', ...dialled.filter((name) => name !== '0.0.0.0')]);
  const { issueMember } = await import('./certificates.js');
  return [
    cache,
    secret(TLS_FILE.keys, formatKeys(keys)),
    secret(TLS_FILE.member, formatIdentity(await issueMember(keys, [...names]))),
    open(TLS_FILE.authority, trustedAuthority(keys, security)),
    open(TLS_FILE.users, formatTrusted(keys, security)),
    open(TLS_FILE.zkCli, javaSettings({ own: TLS_FILE.member, authority: TLS_FILE.authority })),
  ];
}

export const credentialFile = (credential: string): FileEntry => secret(CREDENTIAL_FILE, `${credential}\n`);

export const nextKeysFile = (keys: Keys): FileEntry => secret(TLS_FILE.nextKeys, formatKeys(keys));

/** The file entries for zoo.cfg and for the copy of what zkd wrote. */
export const zooCfgFiles = (text: string, wanted: string): FileEntry[] => [
  { path: WRITTEN_ZOO_CFG, content: wanted, mode: 0o600, ...OWNER },
  { path: ZOO_CFG, content: text, mode: 0o600, ...OWNER },
];

export const directory = (path: string): FileEntry => ({ path, mode: 0o755, ...OWNER });

/** The files a member needs on its data volumes. The directories are listed so that they belong to ZooKeeper's user. */
export function dataFiles(member: WantedMember): FileEntry[] {
  return [
    directory('/data'),
    directory('/datalog'),
    { path: INITIALIZE, content: '', mode: 0o644, ...OWNER },
    { path: MYID, content: `${member.id}\n`, mode: 0o644, ...OWNER },
  ];
}

/** All files a member needs before its first start. */
export async function memberFiles(
  member: WantedMember,
  members: readonly WantedMember[],
  record: EnsembleRecord,
  secrets: Secrets,
  ofImage: readonly FileEntry[],
): Promise<FileEntry[]> {
  const [credential, own] = await Promise.all([secrets.credential(), confFiles(member, record, secrets)]);
  const zooCfg = formatZooCfg(serverSettings(record, member), members, credential);
  return [
    directory('/conf'),
    ...dataFiles(member),
    credentialFile(credential),
    ...ofImage,
    ...own,
    // Written last: if zoo.cfg exists, all other files do too.
    ...zooCfgFiles(zooCfg, zooCfg),
  ];
}
