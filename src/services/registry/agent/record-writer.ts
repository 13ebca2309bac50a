/** The write requests of an agent, and their substitute for a dry run. */
import { ZkdError } from '../../../errors.js';
import { withIdSource } from '../records/labels.js';
import { createNode } from '../../../znodes/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';

export type RecordMode = 'ephemeral' | 'persistent';

export interface RecordWriter {
  create(path: string, data: Buffer, mode: RecordMode): Promise<unknown>;
  set(path: string, data: Buffer, options?: { readonly version: number }): Promise<unknown>;
  delete(path: string, options?: { readonly version: number }): Promise<void>;
}

export function sessionWriter(session: ZooKeeperSession): RecordWriter {
  return {
    create: (path, data, mode) => createNode(session, { path, data, mode, parents: true }),
    set: (path, data, options) => session.set(path, data, options),
    delete: (path, options) => session.delete(path, options),
  };
}

/** Returns a writer that sends nothing. Like a server, it rejects the second creation of a path. */
export function dryRunWriter(): RecordWriter {
  const created = new Set<string>();
  return {
    async create(path) {
      if (created.has(path)) throw pathTakenError(path);
      created.add(path);
    },
    set: async () => undefined,
    delete: async () => undefined,
  };
}

export function pathTakenError(path: string, idSource?: string): ZkdError {
  return new ZkdError('conflict', withIdSource(`Another instance is registered as "${path}"`, idSource), {
    details: { reason: 'node-exists', path },
  });
}
