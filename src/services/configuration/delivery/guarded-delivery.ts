/** Delivers the desired content of a file, and keeps its stored rejection up to date. */
import type { Engine } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { hasFile, type DeliveryOutcome, type DeliveryRequest } from './container-update.js';
import { deliver } from './deliver.js';
import { deleteRecord } from './delivery-records.js';
import type { DeliveryTarget } from './delivery-targets.js';
import { readRejection, rejectionPath, writeRejection, type Rejection } from './rejections.js';
import { storeDelivery } from './stored-deliveries.js';
import { findRecipient } from './recipient.js';

function listPaths({ engine, roots, targets }: DeliveryRequest): string[] {
  return [...new Set(targets.map((target) => rejectionPath({ ...target, engine, registry: roots.registry })))];
}

/** Stores a complete delivery to a service in its replicas, so that it can be repeated. */
async function storeSettings(engine: Engine, request: DeliveryRequest): Promise<void> {
  const { targets, roots, source, owner, after, identify } = request;
  const store = async (target: DeliveryTarget): Promise<void> => {
    const { service, path } = target;
    if (service === null) return;
    const container = await findRecipient(engine, { ...target, identify });
    if (container) await storeDelivery(engine, container, { service, path, root: roots.root, source, owner, after });
  };
  const ignoreUnwritable = ignoreError('A read-only or removed container stores nothing, and needs the full command', {
    only: (error) => !hasReason(error, 'unreachable', 'lease-lost'),
  });
  await Promise.all(targets.map((target) => store(target).catch(ignoreUnwritable)));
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
    if (outcomes.every(hasFile)) await storeSettings(engine, request);
    return outcomes;
  }

  async #save(session: ZooKeeperSession): Promise<void> {
    if (!this.#unsaved) return;
    const { rejection, request } = this.#unsaved;
    await Promise.all(listPaths(request).map((path) => writeRejection(session, path, rejection, request.isSecret)));
    this.#unsaved = undefined;
  }
}
