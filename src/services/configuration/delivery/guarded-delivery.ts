/** Delivers the desired content of a file, and keeps its stored rejection up to date. */
import type { Engine } from '../../../engine/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { hasFile, type DeliveryOutcome, type DeliveryRequest } from './container-update.js';
import { deliver } from './deliver.js';
import { deleteRecord } from './delivery-records.js';
import { readRejection, rejectionPath, writeRejection, type Rejection } from './rejections.js';

function listPaths({ engine, roots, targets }: DeliveryRequest): string[] {
  return [...new Set(targets.map((target) => rejectionPath({ ...target, engine, registry: roots.registry })))];
}

export class GuardedDelivery {
  /** A rejection that is not stored yet, because ZooKeeper was unavailable. */
  #unsaved: { readonly rejection: Rejection; readonly request: DeliveryRequest } | undefined;

  /** Returns the rejection of the request's content, or else that of an earlier content. */
  async findRejection(session: ZooKeeperSession, request: DeliveryRequest): Promise<Rejection | undefined> {
    await this.#save(session);
    const stored = await Promise.all(listPaths(request).map((path) => readRejection(session, path)));
    return stored.find((rejection) => rejection?.version === request.content.version) ?? stored.find(Boolean);
  }

  /** Delivers the content, even if it was rejected before. A complete delivery removes the rejection. */
  async deliver(session: ZooKeeperSession, engine: Engine, request: DeliveryRequest): Promise<DeliveryOutcome[]> {
    const lastRejection = await this.findRejection(session, request);
    const onRejected = async (rejection: Rejection): Promise<void> => {
      this.#unsaved = { rejection, request };
      await this.#save(session).catch(ignoreError('The rejection is stored before the next delivery'));
    };
    const outcomes = await deliver(session, engine, { ...request, lastRejection, onRejected });
    if (lastRejection && outcomes.length > 0 && outcomes.every(hasFile))
      await Promise.all(listPaths(request).map((path) => deleteRecord(session, path)));
    return outcomes;
  }

  async #save(session: ZooKeeperSession): Promise<void> {
    if (!this.#unsaved) return;
    const { rejection, request } = this.#unsaved;
    await Promise.all(listPaths(request).map((path) => writeRejection(session, path, rejection, request.isSecret)));
    this.#unsaved = undefined;
  }
}
