/** Notices a server that stops sending its files. If its host is lost, ssh and kubectl may wait for hours. */
import { ZkdError } from '../../errors.js';
import type { DataSource } from '../sources/data-source.js';

const STALL_TIMEOUT_MS = 60_000;

export function withStallLimit(source: DataSource): DataSource {
  return {
    ...source,
    async *read(folder, name) {
      const chunks = source.read(folder, name)[Symbol.asyncIterator]();
      for (;;) {
        const next = await unlessStalled(chunks.next(), name);
        if (next.done) return;
        yield next.value;
      }
    },
  };
}

/** Uses a plain timer, because the abort signal of `waitAtMost` is too slow for thousands of chunks. */
function unlessStalled<T>(reading: Promise<T>, name: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (): void =>
      reject(new ZkdError('failure', `It has sent nothing of ${name} for ${STALL_TIMEOUT_MS / 1000}s`));
    const timer = setTimeout(fail, STALL_TIMEOUT_MS);
    reading.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}
