/**
 * Plans `config sync` without `--watch`. Such a delivery takes turns with the rollouts of its service, because a
 * rollout could copy the previous file to a container that the delivery does not know. A watcher must not do that: it
 * updates new containers by itself, and a rollout waits for that.
 */
import { hasReason, ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { parentPath, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { acquireServiceLease, serviceLeasePath, type Clients } from '../../registry/index.js';
import type { DeliveryOutcome, DeliveryRequest } from './container-update.js';
import { DeliveryLease } from './delivery-lease.js';
import { GuardedDelivery } from './guarded-delivery.js';
import { selectOutdated } from './outdated-replicas.js';
import { planDelivery, type DeliveryContext, type DeliverySpec } from './plan-delivery.js';
import { previewDelivery } from './preview-delivery.js';
import { deliverToService, type DeliveryResult } from './service-delivery.js';
import type { Skip } from './skips.js';

export interface SingleDeliveryContext extends DeliveryContext {
  /** Called with a sentence about the process that this one has to wait for. */
  readonly onWait: (message: string) => void;
  /** How long ZooKeeper may be unavailable during that wait. */
  readonly outageTimeoutMs: number;
  /** Called when containers may start to change. After an abort, the caller must wait for `work` to settle. */
  readonly onStart: (work: Promise<unknown>) => void;
}

export interface SingleDelivery {
  /** Returns the outcomes that are expected if no container fails, and changes nothing. */
  readonly preview: () => Promise<DeliveryResult>;
  readonly apply: () => Promise<DeliveryResult>;
}

/** Changes nothing, and rejects like `planDelivery`. */
export async function planSingleDelivery(
  clients: Clients,
  spec: DeliverySpec,
  context: SingleDeliveryContext,
): Promise<SingleDelivery> {
  const { session, engine } = clients;
  const { selector } = spec;
  const warnings: Suggestion[] = [];
  const onWarning = (warning: Suggestion): void => void warnings.push(warning);
  const planned = await planDelivery(session, engine, spec, { ...context, onWarning });
  const plan = { ...planned, onWarning: context.onWarning };
  const resultOf = (outcomes: readonly DeliveryOutcome[]): DeliveryResult => ({
    version: plan.content.version,
    outcomes,
    outdated: [],
  });
  const start = <T>(work: Promise<T>): Promise<T> => {
    context.onStart(work);
    return work;
  };
  return {
    async preview() {
      for (const warning of warnings) context.onWarning(warning);
      const missed: Skip[] = [];
      const outcomes = await previewDelivery(session, engine, { ...plan, onMissed: (skip) => missed.push(skip) });
      const skips = [...plan.skips, ...missed];
      spec.onSkip?.(skips);
      if (selector.kind === 'named') return resultOf(outcomes);
      const outdated = await selectOutdated(engine, skips, { path: selector.path, content: plan.content.bytes });
      return { ...resultOf(outcomes), outdated };
    },
    async apply() {
      const { signal, onWait, outageTimeoutMs } = context;
      signal.throwIfAborted();
      if (selector.kind === 'named') return resultOf(await start(new GuardedDelivery().deliver(session, engine, plan)));
      // With the leases in the other order, a watcher could not serve the rollout that this process waits for.
      await awaitServiceLease(clients, selector.service, plan, context);
      const lease = { session, engine: plan.engine, signal, onWait, outageTimeoutMs, onDelay: context.onWarning };
      // The plan is outdated, because the holders of the leases may have changed the containers and their files.
      const deliver = (turn: Clients): Promise<DeliveryResult> =>
        start(deliverToService(turn, { ...spec, selector }, context));
      return new DeliveryLease(spec, engine).run(lease, deliver);
    },
  };
}

/** Waits until no rollout or removal of the service runs. Rejects with `denied` if an ACL prevents that. */
async function awaitServiceLease(
  { session }: Clients,
  service: string,
  plan: DeliveryRequest,
  { signal, onWait, outageTimeoutMs }: SingleDeliveryContext,
): Promise<void> {
  const announceWait = (holder: string): void => onWait(`Waiting for a rollout or removal: ${holder}`);
  try {
    const work = { engineId: plan.engine.id, service, work: 'delivery', outageTimeoutMs } as const;
    await acquireServiceLease(session, work, signal, announceWait);
  } catch (error) {
    if (!(error instanceof ZkdError) || !hasReason(error, 'no-auth')) throw error;
    const path = await findNearestNode(session, serviceLeasePath(plan.engine.id, service));
    const message = `The file was not delivered, because an ACL does not let zkd take turns with the rollouts of "${service}"`;
    const remedy = advice`Your user needs the permissions to create and read below ${path}. To see who has them: ${cmd`zkd znode acl get ${path}`}`;
    throw new ZkdError('denied', message, {
      cause: error,
      suggestions: [...error.suggestions, remedy],
      details: { reason: 'no-auth', path },
    });
  }
}

/** Returns the path, or else its nearest ancestor that exists. The ACL of that znode decides about a creation. */
async function findNearestNode(session: ZooKeeperSession, path: string): Promise<string> {
  const parent = parentPath(path);
  if (parent === null) return path;
  const isPresent = await session.exists(path).catch(
    ignoreError('Only an existing znode can deny a request', {
      only: (error) => hasReason(error, 'no-auth'),
      fallback: true,
    }),
  );
  return isPresent ? path : findNearestNode(session, parent);
}
