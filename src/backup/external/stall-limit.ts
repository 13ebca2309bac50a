/** Notices a server that stops sending its files. If its host is lost, ssh and kubectl may wait for hours. */
import { ZkdError } from '../../errors.js';
import { waitAtMost } from '../../runtime/async/wait-at-most.js';
import type { DataSource } from '../sources/data-source.js';

const STALL_TIMEOUT_MS = 60_000;

export function withStallLimit(source: DataSource): DataSource {
  return {
    ...source,
    async *read(folder, name) {
      const chunks = source.read(folder, name)[Symbol.asyncIterator]();
      for (;;) {
        const next = await waitAtMost(STALL_TIMEOUT_MS, chunks.next());
        if (!next) throw new ZkdError('failure', `It has sent nothing of ${name} for ${STALL_TIMEOUT_MS / 1000}s`);
        if (next.done) return;
        yield next.value;
      }
    },
  };
}
