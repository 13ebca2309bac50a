/**
 * `stop`: stops members' containers in parallel. Containers, data and identity are kept, and the engine does not
 * restart them.
 */
import { isUp } from '../../../engine/index.js';
import { messageOf } from '../../../errors.js';
import { saveProgress } from '../../health/checks/check-progress.js';
import { checkShutdown } from '../files/record-progress.js';
import { chooseMembers } from '../../observe/choose-members.js';
import { actOnMembers, type ActionResult } from '../member-actions.js';
import { viewAfterElection } from '../../health/await-election.js';
import { noSuchEnsemble, observe, type ObservedMember } from '../../observe/observe.js';
import { findQuorumLoss } from '../../plan/quorum-guard.js';
import { stopContainer } from '../../apply/stop-container.js';
import { PROBE_TIMEOUT_MS } from '../../../servers/health/index.js';
import { assertReachable } from '../../observe/addresses.js';
import type { ActionContext } from '../../../action-context.js';
import { step } from '../../../runtime/step-observer.js';

export interface StopRequest {
  readonly name: string;
  /** The members to stop. An empty list selects all members. */
  readonly members: readonly number[];
  /** Whether to stop members even if that loses the quorum, or data that is only in their memory. */
  readonly force: boolean;
  /** Runs once nothing can refuse the stop, while the members are still running. */
  readonly beforeStop?: () => Promise<void>;
}

/**
 * Stops the ensemble or some of its members; safe to repeat, also after an interruption. Rejects with `refused` before
 * any change if stopping selected members would break a healthy quorum, or if data is only in their memory.
 * A partial failure has exit code 9.
 */
export async function stopMembers(request: StopRequest, context: ActionContext): Promise<ActionResult> {
  const startedAt = performance.now();
  const { engine, probe, observer, signal } = context;
  const { name, force } = request;
  const observed = await observe(engine, name, { details: request.members.length > 0 });
  if (!observed.record) throw noSuchEnsemble(name);
  const chosen = chooseMembers(observed, request.members);
  if (request.members.length > 0 && !force && chosen.some(({ container }) => isUp(container))) {
    assertReachable(engine, observed);
    const { members } = await viewAfterElection(engine, observed, {
      probe,
      timeoutMs: PROBE_TIMEOUT_MS,
      signal,
      observer,
    });
    const loss = findQuorumLoss({ name, members, affected: chosen.map(({ id }) => id), command: 'stop' });
    if (loss) throw loss;
  }
  const check = await checkShutdown(observed, { ids: chosen.map(({ id }) => id), force, verifiesAll: !force }, context);
  await request.beforeStop?.();
  const tasks = chosen.map((member) => ({
    id: member.id,
    container: member.container.name,
    act: isUp(member.container) ? () => stopMember(member, context) : undefined,
  }));
  // The data's progress can be saved while the members stop, because the engine can also write into stopped containers.
  const [result] = await Promise.all([
    actOnMembers(tasks, { cluster: name, action: 'stopped', signal, startedAt }),
    saveProgress(engine, check),
  ]);
  return result;
}

function stopMember({ id, container }: ObservedMember, context: ActionContext): Promise<void> {
  const stop = (): Promise<void> => stopContainer(context.engine, container, context.signal);
  return step(context, `stop member ${id} (${container.name})`, stop, { errorNote: messageOf });
}
