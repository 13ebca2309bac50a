/**
 * Runs a plan's operations, in parallel unless one depends on another. Records what this run creates, so that it can be
 * removed after a failure.
 */
import { hasReason, ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { warnOnce } from '../../runtime/step-observer.js';
import { failedRollbacksOf } from '../../runtime/rollback.js';
import { placementOf } from '../placement/placement-of.js';
import type { ApplyContext, ApplyRequest } from './apply-context.js';
import { concurrentChangeError, isTakenOver } from './name-reservation.js';
import { checkImageConf } from './check-image-conf.js';
import { createNetwork } from './create-network.js';
import { runOperation } from './run-operation.js';
import { formatOperation, type Operation } from '../plan/operations.js';
import { ReadAhead } from './read-ahead.js';
import { refuseOutdated } from './save-record.js';
import { summarizeOperation } from './summarize-operation.js';

/** The operations that give a new container its files. */
const CONFIGURING_OPERATIONS: readonly Operation['kind'][] = ['configure-member', 'roll-member'];

/**
 * Runs the plan. After the first failure no further operation starts; running ones are awaited, then the first error is
 * thrown. An abort of `signal` counts as a failure with its reason.
 */
export async function applyPlan(request: ApplyRequest): Promise<void> {
  const placement = placementOf(request.engine, request.plan.record.settings);
  const observer = warnOnce(request.observer);
  const context = { ...request, placement, observer, created: request.created ?? { containers: [], networks: [] } };
  const { plan, observed, engine, signal } = context;
  const toReplace = new Set(
    plan.operations.flatMap((operation) => (operation.kind === 'replace-member' ? [operation.member.id] : [])),
  );
  const kept = [...observed.members].filter(([id]) => !toReplace.has(id));
  const containers = new Map(kept.map(([id, { container }]) => [id, container.id]));
  const secrets = placement.secrets(plan.record, () => [...containers].sort(([a], [b]) => a - b).map(([, id]) => id));
  let network: Promise<void> | undefined;
  const imageCheck = new Lazy<void>();
  let data: Promise<void> | undefined;
  const shared = {
    containers,
    secrets,
    readAhead: new ReadAhead(placement, plan, secrets),
    network: () => (network ??= createNetwork(plan.network, context)),
  };
  const done = new Map<string, Promise<void>>();
  let failed: { error: unknown } | undefined;
  /** Members start only after all of them have the data that they begin with. */
  const writeData = async (): Promise<void> => {
    if (!context.data) return;
    const configured = plan.operations.filter(({ kind }) => kind === 'configure-member');
    await Promise.all(configured.flatMap(({ key }) => done.get(key) ?? []));
    if (failed) throw failed.error;
    await context.data.write([...containers.values()]);
  };
  const run = async (operation: Operation): Promise<void> => {
    await Promise.all(operation.after.flatMap((key) => done.get(key) ?? []));
    if (operation.kind === 'start-member')
      await (data ??= writeData()).catch((error: unknown) => (failed ??= { error }));
    if (failed) return;
    const step = formatOperation(operation, plan.record.settings.bind);
    try {
      signal.throwIfAborted();
      context.observer.start(step, summarizeOperation(operation, context));
      if (context.resizeWaits && operation.kind !== 'record-change') await refuseOutdated(engine, plan.record);
      if (CONFIGURING_OPERATIONS.includes(operation.kind)) await imageCheck.get(() => checkImageConf(context));
      await runOperation(operation, context, shared);
      context.observer.end(step, 'done');
    } catch (error) {
      failed ??= { error };
      if (!signal.aborted) context.observer.end(step, 'failed');
    }
  };
  // Start only after all operations are in `done`: one may be listed before another that it depends on.
  const begun = Promise.resolve();
  for (const operation of plan.operations)
    done.set(
      operation.key,
      begun.then(() => run(operation)),
    );
  await Promise.all(done.values());
  if (secrets.hasNewKeys?.()) warnAboutLostKeys(context);
  if (failed) throw await explainMissingContainer(failed.error, context);
}

/** Users trust the CA that was lost, so their files no longer work. */
function warnAboutLostKeys({ observed, observer }: ApplyContext): void {
  const { name, record } = observed;
  const users = [...new Set(record?.security?.users.map((user) => user.name))];
  if (users.length === 0) return;
  const update = cmd`zkd cluster user add ${users} --out DIR --cluster ${name}`;
  observer.warn(
    advice`no member of ensemble "${name}" had its keys, so it has a new CA. Its users cannot connect until they get new files: ${update}`,
  );
}

/** Explains why a container has disappeared: another zkd took over the ensemble, or someone is removing it. */
async function explainMissingContainer(
  error: unknown,
  { engine, plan, observed, created }: ApplyContext,
): Promise<unknown> {
  if (!hasReason(error, 'no-such-container') || failedRollbacksOf(error).length > 0) return error;
  return (await isTakenOver(engine, plan.record, { observed, created: created.containers }))
    ? concurrentChangeError(plan.record.cluster, error)
    : concurrentRemovalError(plan.record.cluster, error);
}

/** Exit 4: someone is removing the ensemble while it is being set up. */
export function concurrentRemovalError(name: string, cause?: unknown): ZkdError {
  return new ZkdError('conflict', `Somebody else, perhaps another zkd, is removing containers of ensemble "${name}"`, {
    cause,
    suggestions: [cmd`zkd cluster ps ${name}`, 'The same command again, when the removal has finished'],
    details: { cluster: name },
  });
}
