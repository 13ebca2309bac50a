/** Watches the containers that already have the new file, because a program can crash later than its check lasts. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { AfterDelivery } from './after-delivery.js';
import { describeExit, findLateCrash, type Crash } from './container-exits.js';

/** Between two containers, only the first ones are checked. They have had the file for the longest time. */
const MAX_INTERIM_CHECKS = 5;

interface Watched<Key> {
  readonly key: Key;
  readonly container: ContainerDetails;
  /** When the container's turn began, as a value of `performance.now()`. */
  readonly since: number;
}

export interface LateCrash<Key> {
  readonly key: Key;
  readonly container: ContainerDetails;
  /** What has happened, without any secret. */
  readonly cause: string;
}

export class LateCrashWatch<Key> {
  readonly #watched = new Set<Watched<Key>>();

  constructor(
    private readonly engine: Engine,
    private readonly after: AfterDelivery,
  ) {}

  add(key: Key, container: ContainerDetails, since: number): void {
    // A program that needs no notification may reload its file by exiting, and leave its start to the engine.
    if (this.after.kind === 'nothing' && container.restartPolicy !== 'no') return;
    this.#watched.add({ key, container, since });
  }

  /** Returns the containers that have crashed since they were added, and stops watching them. Never rejects. */
  async takeCrashes({ isFinal }: { readonly isFinal: boolean }): Promise<LateCrash<Key>[]> {
    const crashes: LateCrash<Key>[] = [];
    for (const watched of [...this.#watched].slice(0, isFinal ? undefined : MAX_INTERIM_CHECKS)) {
      const crash = await this.#findCrash(watched).catch(ignoreError('The next request reports an outage'));
      if (!crash) continue;
      this.#watched.delete(watched);
      const cause = `${describeExit(crash)} after it had received the file`;
      crashes.push({ key: watched.key, container: watched.container, cause });
    }
    return crashes;
  }

  async #findCrash({ container, since }: Watched<Key>): Promise<Crash | undefined> {
    const current = await this.engine.findContainer(container.id);
    if (current?.state === 'running' && current.restarts === 0) return undefined;
    return findLateCrash(this.engine, container, this.after, since);
  }
}

export const lateCrashError = (cause: string): ZkdError =>
  new ZkdError('failure', `${cause}; the old file was not restored there, nor in the containers that are done`, {
    suggestions: ['If the file is the cause, correct it and deliver it. Then start the containers that have exited'],
    details: { reason: 'failed-with-file' },
  });
