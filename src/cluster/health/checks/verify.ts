/** Verifies the members of an ensemble that zkd manages, and explains the results from their logs. */
import type { Engine } from '../../../engine/index.js';
import { isSwitchedOn } from '../../model/file-settings.js';
import { desiredMember } from '../../model/members.js';
import { gatherEvidence, mayBeAtConnectionLimit } from './evidence.js';
import { markFreshCopies } from './fresh-copies.js';
import { verifyServers, type ServerView, type VerifyOptions } from '../../../servers/health/index.js';
import { evaluateReadiness } from '../readiness.js';
import type { EnsembleView } from '../view.js';
import { addressOf } from '../../observe/addresses.js';

/** Returns the views of the members with the results of the verification. */
export async function verifyMembers(
  engine: Engine,
  { observed, members }: EnsembleView,
  options: VerifyOptions,
): Promise<EnsembleView> {
  const { record } = observed;
  const comparesDigests = isSwitchedOn(record?.settings ?? {}, 'digest.enabled') ?? true;
  const resolveAddress = async ({ health }: ServerView) =>
    record && addressOf(engine, observed, desiredMember(record, health));
  const verified = await verifyServers(members, resolveAddress, { ...options, comparesDigests });
  const view = await gatherEvidence(engine, { observed, members: verified }, (member) =>
    mayBeAtConnectionLimit(observed, member),
  );
  return evaluateReadiness(verified).dispute ? markFreshCopies(engine, view) : view;
}
