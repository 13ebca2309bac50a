/** Creates the errors of znodes that an import or a copy cannot write. */
import { hasReason, ZkdError } from '../../errors.js';
import { aboutCredentials, cmd } from '../../runtime/text/suggestion.js';
import { importerKeyFile } from './importer-key.js';
import type { TreeRecord } from './record-format.js';
import type { WriteCounts } from './write-counts.js';
import { formatCount } from '../../runtime/text/plural.js';

export function reservedPathError(path: string): ZkdError {
  return new ZkdError('refused', `Cannot write to "${path}": ZooKeeper keeps its own data there`, {
    details: { path, override: null },
  });
}

export function parentFailedError(path: string): ZkdError {
  return new ZkdError('conflict', `Znode "${path}" cannot be written: its parent could not be written`, {
    details: { reason: 'no-node', path },
  });
}

export function noIdentityError(path: string): ZkdError {
  const reason = `its ACL forbids creating children, and zkd cannot save the key for a temporary ACL entry in ${importerKeyFile()}`;
  return new ZkdError('denied', `Znode "${path}" cannot be written: ${reason}`, {
    suggestions: [aboutCredentials('Set ZKD_AUTH=digest:user:password, or set XDG_STATE_HOME to a writable folder')],
    details: { reason: 'no-auth', path },
  });
}

/**
 * Returns the error for a source node that could not be read completely. That includes a readable node whose ACL is
 * partly hidden, because the user lacks the `admin` permission.
 */
export function unreadableSourceError(path: string, { data, kind }: Pick<TreeRecord, 'data' | 'kind'>): ZkdError {
  const isAclOnly = data !== null && kind !== null;
  const unreadablePart = isAclOnly ? 'all of the ACL' : 'the data';
  return new ZkdError(
    'denied',
    `Znode "${path}" cannot be written: access control denies reading ${unreadablePart} of its source`,
    {
      suggestions: isAclOnly ? ['Run the same command with --ignore-acl'] : [],
      details: { reason: 'no-auth', path },
    },
  );
}

/** Adds the number of written nodes to the error if ZooKeeper became unavailable, or the export is not valid. */
export function withWrittenCount(
  error: unknown,
  counts: WriteCounts & { readonly target: string },
  isDryRun: boolean,
): unknown {
  if (!(error instanceof ZkdError)) return error;
  const writtenCount = counts.created + counts.changed;
  const message = `${error.message}. ${formatCount(writtenCount, 'node was', 'nodes were')} written before the failure`;
  const details = { ...error.details, ...counts };
  if (hasReason(error, 'invalid-export') && writtenCount > 0 && !isDryRun) {
    const suggestions = ['Check the whole file first, with --dry-run'];
    return new ZkdError('usage', message, { cause: error, suggestions, details });
  }
  if (error.code !== 'zookeeper-unavailable') return error;
  const suggestions = ['Run the same command again: it continues where it stopped', cmd`zkd cluster status`];
  return new ZkdError('zookeeper-unavailable', message, { cause: error, suggestions, details });
}
