/** Finds the applications whose own data a recovery endangers. Pure. */
import {
  describeUnknownSetback,
  listStepsBeforeRecovery,
  STOP_ANY_APPLICATION,
  type Application,
} from '../../applications/index.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { findApplications } from '../../zookeeper/files/index.js';
import type { EnsembleStock } from './stock.js';

/** Returns undefined if the files cannot show the applications, because they are gone or were started anew. */
function findEndangered({ members, progress }: EnsembleStock): Application[] | undefined {
  const applications = findApplications(members.copies);
  const isUnknown = progress?.loss !== undefined || members.copies.some(({ isUnread }) => isUnread);
  return isUnknown && applications?.length === 0 ? undefined : applications;
}

/** Returns the warnings before a recovery. No file shows what the members without data had acknowledged. */
export const listRecoveryWarnings = (stock: EnsembleStock): Suggestion[] =>
  findEndangered(stock)?.map(describeUnknownSetback) ?? [STOP_ANY_APPLICATION];

/** Returns the steps that precede a suggested recovery. */
export function suggestStoppingApplications(stock: EnsembleStock | undefined): Suggestion[] {
  const applications = stock && findEndangered(stock);
  return applications ? listStepsBeforeRecovery(applications) : [STOP_ANY_APPLICATION];
}
