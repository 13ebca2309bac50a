/**
 * Records how far the ensemble's data has advanced. This happens before servers are stopped, and after they are found
 * healthy.
 */
import { ZkdError } from '../../../errors.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { advice, cmd, type Advice } from '../../../runtime/text/suggestion.js';
import { quorumOf, isVoter } from '../../../servers/health/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import {
  checkProgress,
  refreshProgress,
  saveProgress,
  type ProgressCheck,
} from '../../health/checks/check-progress.js';
import { describeCluster } from '../../health/status/describe.js';
import type { ObservedEnsemble } from '../../observe/observe.js';
import { describeUnsaved, listProgressCauses } from '../../health/problems/progress-problems.js';
import { compareIfMismatched, withComparison } from '../../health/checks/record-comparison.js';
import { viewMembers, type EnsembleView } from '../../health/view.js';
import type { ActionContext } from '../../../action-context.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

/** This timeout is short, because a server that hangs must not delay its own stop. */
const QUICK_PROBE_TIMEOUT_MS = 500;

/** Probes the members with a short timeout. Returns a view without members if they cannot be queried. */
export function viewQuickly(
  observed: ObservedEnsemble,
  { engine, probe, signal }: ActionContext,
): Promise<EnsembleView> {
  const fallback: EnsembleView = { observed, members: [] };
  return viewMembers(engine, observed, { probe, timeoutMs: QUICK_PROBE_TIMEOUT_MS, signal }).catch(
    ignoreError('The command can continue without the state of the members', { fallback }),
  );
}

export interface ShutdownRequest {
  /** The members whose servers will be stopped. */
  readonly ids: readonly number[];
  readonly force: boolean;
  /** Whether to verify the checksums of all running members, even without a sign of a write error. */
  readonly verifiesAll?: boolean;
  /** Whether the servers have to start again from their files. */
  readonly isRestart?: boolean;
}

/**
 * Checks that servers can stop safely, and returns the data's progress, which the caller saves before the stop. Changes
 * no member. Rejects with `refused` if the servers have data in memory that no quorum has on disk, or if one of them
 * would be restarted with incomplete files.
 */
export async function checkShutdown(
  observed: ObservedEnsemble,
  { ids, force, verifiesAll, isRestart }: ShutdownRequest,
  context: ActionContext,
): Promise<ProgressCheck> {
  const { name } = observed;
  const view = await viewQuickly(observed, context);
  const { engine, probe, signal } = context;
  const comparison = compareIfMismatched(engine, view, { probe, timeoutMs: QUICK_PROBE_TIMEOUT_MS, signal }).catch(
    ignoreError('The progress can be saved without a comparison of the members', { fallback: [] }),
  );
  const progress = await unlessAborted(checkProgress(engine, view, { verifiesAll }), signal);
  const check = withComparison(progress, await comparison);
  warnAboutUnreadFiles(name, check, context);
  const voters = view.members.filter(isVoter);
  const isSaved = (id: number): boolean => check.unsaved.every((member) => member.id !== id);
  const intact = voters.filter(({ id, health }) => health.status?.mode && isSaved(id));
  // Without an intact voter, the members that keep running would acknowledge writes that nobody has on disk.
  const stopsAllIntact = intact.length > 0 && intact.every(({ id }) => ids.includes(id));
  const atRisk = check.unsaved.filter(({ id }) => stopsAllIntact || ids.includes(id));
  if (atRisk.length === 0) return check;
  const causes = atRisk.map((member) => `member ${member.id}: ${describeUnsaved(member)}`);
  const hasIntactQuorum = intact.length >= quorumOf(voters.length);
  const restarted = isRestart ? atRisk.map(({ id }) => id).filter((id) => ids.includes(id)) : [];
  if (force || (hasIntactQuorum && restarted.length === 0)) {
    // A rebuild copies the data from a quorum of the other members. Those of a restart come back.
    const remaining = intact.filter(({ id }) => isRestart === true || !ids.includes(id));
    const canRebuild = remaining.length >= quorumOf(voters.length);
    const fix = canRebuild
      ? advice`to fix this while the other members are running, run ${suggestRebuild(name, check)}`
      : advice`afterwards, see ${cmd`zkd cluster status ${name}`}`;
    for (const cause of causes) context.observer.warn(advice`${cause}; ${fix}`);
    return check;
  }
  // The record tells `status` and `up` which members have to be verified.
  if (verifiesAll) await saveProgress(engine, check);
  if (hasIntactQuorum) {
    const headline = `A restart of ${formatMemberIds(restarted)} of ensemble "${name}" may fail or load incomplete data`;
    throw new ZkdError('refused', [headline, ...causes].join('\n  '), {
      suggestions: [advice`Copy the data from the other members first: ${suggestRebuild(name, check)}`],
      details: { cluster: name, unsaved: restarted, override: '--force' },
    });
  }
  const unsaved = atRisk.map(({ id }) => id);
  const stopped = unsaved.every((id) => ids.includes(id)) ? unsaved : ids;
  const message = `Stopping ${formatMemberIds(stopped)} of ensemble "${name}" may lose acknowledged writes`;
  throw new ZkdError('refused', [message, ...causes].join('\n  '), {
    suggestions: [
      'Save the data first:',
      cmd`zkd cluster up ${name}`,
      'If the data does not matter, run the same command with --force',
    ],
    details: { cluster: name, unsaved, override: '--force' },
  });
}

/** Suggests one command for all members, because a rebuild waits until the other members are healthy. */
function suggestRebuild(name: string, { unsaved }: ProgressCheck): Advice {
  const flags = unsaved.flatMap(({ id }) => ['--rebuild', id]);
  return cmd`zkd cluster up ${name} ${flags}`;
}

/** Records the progress of members that were found healthy, and warns if data is lost or only in memory. */
export async function recordProgress(
  view: EnsembleView,
  { engine, observer }: Pick<ActionContext, 'engine' | 'observer'>,
): Promise<void> {
  const check = await checkProgress(engine, view);
  await refreshProgress(engine, withComparison(check, describeCluster(view, engine.endpoint, []).members));
  warnAboutDataProblems(view.observed.name, check, { observer });
}

export function warnAboutDataProblems(
  name: string,
  check: ProgressCheck,
  { observer }: Pick<ActionContext, 'observer'>,
): void {
  warnAboutUnreadFiles(name, check, { observer });
  for (const { member, cause } of listProgressCauses(check))
    observer.warn(advice`member ${member}: ${cause}; see ${cmd`zkd cluster status ${name}`}`);
}

export function warnAboutUnreadFiles(
  name: string,
  { unread = [] }: ProgressCheck,
  { observer }: Pick<ActionContext, 'observer'>,
): void {
  for (const id of unread)
    observer.warn(
      advice`member ${id}: its files could not be verified, and may be damaged; see ${cmd`zkd doctor --cluster ${name}`}`,
    );
}
