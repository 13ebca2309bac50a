/** Decides whether `user add` may write into a folder that has certificates. */
import { X509Certificate } from 'node:crypto';
import { ZkdError } from '../../../errors.js';
import { formatServer, parseConnectString, type ServerAddress } from '../../../zookeeper/index.js';
import type { ActionContext } from '../../../action-context.js';
import type { UserCertificate } from '../../model/security.js';
import { PROBE_TIMEOUT_MS } from '../../../servers/health/index.js';
import type { UserFolder } from './user-folder.js';

/** The ensemble that the files are written for. */
export interface FolderTarget {
  readonly cluster: string;
  /** The CA's certificate, as PEM. Its subject is unique, and stays the same when the keys are rotated. */
  readonly caCertificate: string;
  readonly connect: string;
  /** The certificates of all other users. */
  readonly otherUsers: readonly UserCertificate[];
}

type ProbeContext = Pick<ActionContext, 'probe' | 'signal'>;

/**
 * Finds out which ensemble the files in a folder belong to. Returns `earlier` if they belong to an ensemble with the
 * same name that seems to have been removed, because it was on the same host and does not respond. The removal is not
 * certain, so the caller has to archive that ensemble's keys. Rejects with `conflict` if the folder has the keys of any
 * other ensemble or user.
 */
export async function checkFolderOwner(
  folder: UserFolder,
  target: FolderTarget,
  context: ProbeContext,
): Promise<'same' | 'earlier'> {
  const { cluster } = target;
  const { own, ca } = await folder.readCertificates();
  if (!own && !ca) return 'same';
  if (!ca?.subject.startsWith(`CN=zkd ${cluster} `))
    throw folderInUseError(folder, `certificates that do not belong to ensemble "${cluster}"`);
  if (ca.subject === new X509Certificate(target.caCertificate).subject) {
    // On macOS, "Shop" and "shop" are the same folder.
    const other = (await folder.find(target.otherUsers)).own;
    if (other) throw folderInUseError(folder, `the key of user "${other.name}"`);
    return 'same';
  }
  if (!own) return 'earlier';
  const folderServers = await folder.readServers();
  const targetServers = parseConnectString(target.connect).servers;
  const isElsewhere =
    folderServers.length > 0 && !folderServers.some(({ host }) => targetServers.some((server) => server.host === host));
  const targetAddresses = targetServers.map(formatServer);
  const otherPorts = folderServers.filter((server) => !targetAddresses.includes(formatServer(server)));
  if (isElsewhere || (await acceptsUser(folder, otherPorts, context))) {
    const content = `the key for another ensemble "${cluster}", at ${folderServers.map(formatServer).join(',')}`;
    throw folderInUseError(folder, content, 'If that ensemble no longer exists, remove the folder');
  }
  return 'earlier';
}

/** Returns whether any of the servers has a certificate from the folder's CA, and accepts the folder's key. */
async function acceptsUser(
  folder: UserFolder,
  servers: readonly ServerAddress[],
  { probe, signal }: ProbeContext,
): Promise<boolean> {
  const queryAsUser = async (server: ServerAddress): Promise<string> => {
    const tls = { ...(await folder.readTls()), serverName: 'localhost' };
    return probe({ ...server, tls }, 'srvr', { timeoutMs: PROBE_TIMEOUT_MS, signal });
  };
  const responses = await Promise.allSettled(servers.map(queryAsUser));
  signal.throwIfAborted();
  return responses.some(({ status }) => status === 'fulfilled');
}

const folderInUseError = ({ path }: UserFolder, content: string, ...suggestions: string[]): ZkdError =>
  new ZkdError('conflict', `Folder "${path}" contains ${content}`, {
    suggestions: ['Use another folder with --out', ...suggestions],
    details: { file: path },
  });
