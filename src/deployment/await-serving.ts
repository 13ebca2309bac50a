/** Waits until an instance is registered and passes its checks. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { ZkdError } from '../errors.js';
import { awaitRegistered, readLogTail, SERVICE_LABEL } from '../registry/index.js';
import { retryUntil } from '../runtime/async/retry-until.js';
import { formatDurationMs } from '../runtime/text/quantities.js';
import {
  findInstance,
  createBalancerQuery,
  POLL_INTERVAL_MS,
  type DeploymentContext,
  type Instance,
} from './instance.js';

/** A program that cannot work usually ends within this time. */
const STABILITY_PERIOD_MS = 2000;

const BALANCER_PROBLEMS = {
  absent: 'is not a server of',
  down: 'fails the health check of',
  unknown: 'cannot be checked by',
};

/**
 * Rejects with `timeout` if the instance does not become ready. `mustAccept` is for a new container: it tells whether
 * one without any check has to accept connections from here.
 */
export async function awaitServing(
  { container: { id, name, restarts }, services }: Instance,
  context: DeploymentContext,
  mustAccept?: () => Promise<boolean>,
): Promise<void> {
  const { engine, session, observer, signal, timeoutMs } = context;
  for (const service of services)
    await awaitRegistered(session, engine, {
      ...context,
      service,
      containers: [id],
      isRestartFatal: mustAccept !== undefined,
    });
  const instance = await findInstance(id, context);
  const queryBalancers =
    instance.registrations.every(({ weight }) => weight === 0) && instance.registrations.length > 0
      ? async () => []
      : await createBalancerQuery(instance, ({ state }) => state === 'absent', context);
  const isUnchecked =
    mustAccept !== undefined && instance.container.health === null && (await queryBalancers()).length === 0;
  const needsPort = isUnchecked && (await mustAccept());
  if (isUnchecked && !needsPort)
    observer.warn(`${name} has no health check and no balancer here: zkd only sees that it runs`);
  const stableAt = performance.now() + (isUnchecked ? Math.min(STABILITY_PERIOD_MS, timeoutMs) : 0);
  let cause = '';
  const look = async (): Promise<boolean | undefined> => {
    const lacking = (await queryBalancers()).flatMap(({ state, balancer }) =>
      state === 'up' ? [] : `it ${BALANCER_PROBLEMS[state]} balancer "${balancer}"`,
    );
    if (needsPort && !(await acceptsConnections(instance))) lacking.push('it accepts no connection on its port');
    const now = await engine.findContainer(id);
    if (now?.state !== 'running' || now.restarts > restarts) {
      cause = `it has ended${now?.exitCode ? ` with exit code ${now.exitCode}` : ''}`;
      return false;
    }
    if (now.health === 'unhealthy' && now.labels[SERVICE_LABEL.health] !== 'ignore') lacking.push('it is unhealthy');
    cause = `after ${formatDurationMs(timeoutMs)}, ${lacking.join(', and ')}`;
    return (lacking.length === 0 && performance.now() >= stableAt) || undefined;
  };
  if (await retryUntil(look, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal })) return;
  const log = await readLogTail(engine, id);
  throw new ZkdError(
    'timeout',
    [`Container "${name}" is not ready: ${cause}`, ...log.map((line) => `  | ${line}`)].join('\n'),
    {
      details: { lacking: [{ container: name, cause, log }] },
    },
  );
}

export async function acceptsConnections({ registrations: [at] }: Instance): Promise<boolean> {
  if (!at) return false;
  const socket = connect(at.port, at.address);
  return once(socket, 'connect', { signal: AbortSignal.timeout(1000) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
