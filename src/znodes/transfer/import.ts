/** Imports an exported tree into ZooKeeper. */
import { ignoreError } from '../../runtime/ignore-error.js';
import type { InputChunks } from '../../runtime/streams/open-input.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { isSecretUnder } from '../tree/secrecy.js';
import { ExposureCheck, type ImportPlan } from './exposure-check.js';
import { readExport } from './read-export.js';
import type { TreeRecord } from './record-format.js';
import type { WriteTreeOptions } from './write-tree-options.js';

type Records = AsyncGenerator<TreeRecord, void, undefined>;

interface OpenExport {
  readonly check: ExposureCheck;
  /** The first two records, which `records` yields too. */
  readonly head: readonly TreeRecord[];
  readonly records: Records;
}

/**
 * Plans to write an exported tree below `target`, by default to its original path. The plan reads only the first
 * records. If a plain file is truncated, the write creates the nodes that it contains, removes nothing, and rejects
 * with `usage`. A compressed one is rejected before any write.
 */
export function planImport(
  session: ZooKeeperSession,
  chunks: InputChunks,
  target: string | undefined,
  { ignoreAcl = false }: Pick<WriteTreeOptions, 'ignoreAcl'>,
): ImportPlan {
  let opening: Promise<OpenExport> | undefined;
  const open = (): Promise<OpenExport> => {
    opening ??= openExport(session, chunks, target, ignoreAcl);
    return opening;
  };
  return {
    async findRisks() {
      const opened = await open().catch(ignoreError('The write reports an invalid export'));
      const [root, child] = opened?.head ?? [];
      if (!opened || !root) return [];
      const hasData = Boolean(root.data?.length) || child !== undefined;
      return opened.check.findRisks({ isSecret: isSecretUnder([root.acl ?? undefined]), hasData });
    },
    async write(options) {
      const { check, records } = await open();
      return check.write(records, { ...options, ignoreAcl });
    },
  };
}

async function openExport(
  session: ZooKeeperSession,
  chunks: InputChunks,
  target: string | undefined,
  ignoreAcl: boolean,
): Promise<OpenExport> {
  const { header, records } = await readExport(chunks);
  const requests = [records.next(), records.next()];
  // An invalid record is reported by the write, after the records before it.
  const results = await Promise.allSettled(requests);
  const head = results.flatMap((result) => (result.status === 'fulfilled' ? (result.value.value ?? []) : []));
  async function* readAll(): Records {
    try {
      for (const request of requests) {
        const { value } = await request;
        if (value) yield value;
      }
      yield* records;
    } finally {
      await records.return();
    }
  }
  return { check: new ExposureCheck({ session, path: target ?? header.root }, ignoreAcl), head, records: readAll() };
}
