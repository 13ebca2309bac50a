/**
 * Reaches a server in a container, and copies its data files out. That is slower than a shell, but also works if the
 * container is stopped or has no shell.
 */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { ContainerAccess } from './container-access.js';
import { copyDataFiles } from './container-files.js';
import type { DataLocation } from './server-access.js';
import type { Scope } from './shell.js';
import type { Unavailable } from './unavailable.js';

export class CopyingContainerAccess extends ContainerAccess {
  readonly #onCopy: (path: string) => void;

  /** `onCopy` is called before each file is copied. */
  constructor(engine: Engine, container: string | ContainerDetails, onCopy: (path: string) => void) {
    super(engine, container);
    this.#onCopy = onCopy;
  }

  override openFiles(roots: readonly string[], scope: Scope): Promise<DataLocation | Unavailable> {
    return copyDataFiles({ engine: this.engine, id: this.id, onCopy: this.#onCopy }, roots, scope);
  }
}
