/**
 * Reaches a server in a container, and copies its data files out. That is slower than a shell, but also works if the
 * container is stopped or has no shell.
 */
import { posix } from 'node:path';
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { TemporaryStore } from '../../runtime/streams/temporary-store.js';
import { isAnyDataFile } from '../../zookeeper/files/index.js';
import { ContainerAccess } from './container-access.js';
import type { DataLocation } from './server-access.js';
import type { Scope } from './shell.js';
import { Unavailable } from './unavailable.js';

export class CopyingContainerAccess extends ContainerAccess {
  readonly #onCopy: (path: string) => void;

  /** `onCopy` is called before each file is copied. */
  constructor(engine: Engine, container: string | ContainerDetails, onCopy: (path: string) => void) {
    super(engine, container);
    this.#onCopy = onCopy;
  }

  override async openFiles(roots: readonly string[], { signal, defer }: Scope): Promise<DataLocation | Unavailable> {
    try {
      const store = await TemporaryStore.open(defer);
      for (const root of roots) await this.#copyFolder(root, store, signal);
      return store;
    } catch (error) {
      return new Unavailable(`its files cannot be copied: ${messageOf(error)}`, { cause: error });
    }
  }

  async #copyFolder(root: string, store: TemporaryStore, signal: AbortSignal): Promise<void> {
    for await (const { path, content } of this.engine.streamFiles(this.id, root)) {
      signal.throwIfAborted();
      if (!isAnyDataFile(posix.basename(path))) continue;
      this.#onCopy(path);
      await store.add(path, content);
    }
  }
}
