/**
 * Stores which version of a file has failed in a container. A service has one znode for each file and engine, so that
 * the rejection survives the replacement of its containers.
 */
import { hasReason, ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { joinPath, nodeName, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { recordPath, writeDocument, type TargetRecord } from './delivery-records.js';

const REJECTIONS_PATH = '/zkd/config/rejections';
const FORMAT_VERSION = 1;
const MAX_CAUSE_LENGTH = 300;

export interface Rejection {
  /** The version of the file. */
  readonly version: string;
  /** The name of the container in which the file has failed. */
  readonly container: string;
  /** `notification` means that only the command or signal has failed, which may have a temporary cause. */
  readonly kind: 'unhealthy' | 'notification';
  readonly cause: string;
  /** The time of the failure (ISO 8601, UTC). */
  readonly at: string;
  /** How often the engine had restarted the container before the delivery. */
  readonly restarts: number;
}

type RejectedFile = Pick<TargetRecord, 'engine' | 'container' | 'path' | 'service' | 'registry'>;

/** Returns the path of a named container's rejection, for the path of its record. */
export const rejectionPathOfRecord = (path: string): string => joinPath(REJECTIONS_PATH, nodeName(path));

export function rejectionPath({ service, registry, ...file }: RejectedFile): string {
  const container = service === null ? file.container : `${registry}/${encodeURIComponent(service)}`;
  return rejectionPathOfRecord(recordPath({ ...file, container }));
}

/** Reads a rejection, if there is one. Rejects with `refused` if it has a newer format version. */
export async function readRejection(session: ZooKeeperSession, path: string): Promise<Rejection | undefined> {
  try {
    return parseRejection(path, (await session.get(path)).data);
  } catch (error) {
    if (hasReason(error, 'no-node')) return undefined;
    if (!(error instanceof ZkdError) || !hasReason(error, 'no-auth')) throw error;
    throw new ZkdError(
      error.code,
      'This file was rejected in a delivery with other credentials. Use those, or remove the rejection',
      {
        cause: error,
        details: error.details,
        suggestions: [cmd`zkd znode rm ${path}`],
      },
    );
  }
}

function parseRejection(path: string, data: Uint8Array): Rejection | undefined {
  const { version, rejected } = parseStoredObject(data) ?? {};
  const newer = newerFormatError(`Znode "${path}"`, { version, known: FORMAT_VERSION }, { path });
  if (newer) throw newer;
  const fields = (rejected ?? {}) as Partial<Rejection>;
  const isValid = [fields.version, fields.container, fields.cause, fields.at].every((text) => typeof text === 'string');
  return isValid ? (fields as Rejection) : undefined;
}

export function writeRejection(
  session: ZooKeeperSession,
  path: string,
  rejection: Rejection,
  isSecret: boolean,
): Promise<void> {
  // Lines with a bar are the container's log, which not every reader of ZooKeeper may see.
  const lines = rejection.cause.split('\n').map((line) => line.trim());
  const cause = lines
    .filter((line) => !line.startsWith('|'))
    .join(': ')
    .slice(0, MAX_CAUSE_LENGTH);
  const document = { version: FORMAT_VERSION, rejected: { ...rejection, cause } };
  return writeDocument(session, path, document, { isNew: true, isSecret });
}

export const describeRejection = ({ container, cause }: Rejection): string => `rejected by ${container}: ${cause}`;
