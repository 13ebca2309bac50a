/** Builds the questions that ask the user to confirm the consequences of a change to an ensemble. */
import { ZkdError } from '../../errors.js';
import { USE_YES, type Question } from '../../runtime/consent.js';
import { findDifferences } from '../model/differences.js';
import type { EnsembleRecord } from '../model/record.js';
import type { UpContext } from '../gather/up-context.js';
import { formatConsequence, isSameConsequence, type Consequence } from '../plan/consequence.js';
import type { Resize } from '../plan/resize-stage.js';

type ConfirmedConsequences = UpContext['confirmed'];

/** The end of every question. The text before it states the consequences. */
export const QUESTION_SUFFIX = '. Continue?';

/** Returns the texts of the consequences that the user has not confirmed yet. */
function formatUnconfirmed(consequences: readonly Consequence[], confirmed: ConfirmedConsequences = []): string[] {
  const isConfirmed = (consequence: Consequence): boolean =>
    confirmed.some((other) => isSameConsequence(other, consequence));
  return consequences.filter((consequence) => !isConfirmed(consequence)).map(formatConsequence);
}

/**
 * Returns the texts of a question. If `confirmed` is set, the change has already started, so the texts must not claim
 * that nothing has changed.
 */
function buildQuestionTexts(
  name: string,
  consequences: readonly string[],
  confirmed: ConfirmedConsequences,
): { meaning: string; declinedMessage: string } {
  const list = consequences.join('. It also means ');
  if (confirmed === undefined)
    return {
      meaning: `This change to ensemble "${name}" means ${list}`,
      declinedMessage: `Ensemble "${name}" was not changed`,
    };
  return {
    meaning: `This change to ensemble "${name}" has started, and finishing it means ${list}`,
    declinedMessage: `Ensemble "${name}" was only partly changed`,
  };
}

/** Returns the question about a change to the current members, if one is needed. */
export function buildMemberQuestions(
  name: string,
  consequences: readonly Consequence[],
  confirmed?: ConfirmedConsequences,
): Question[] {
  const questions = formatUnconfirmed(consequences, confirmed);
  if (questions.length === 0) return [];
  const { meaning, declinedMessage } = buildQuestionTexts(name, questions, confirmed);
  return [
    {
      text: `${meaning}${QUESTION_SUFFIX}`,
      noTerminalError: new ZkdError('usage', `${meaning}. Confirm it with --yes`, {
        suggestions: [USE_YES],
        details: { cluster: name, questions },
      }),
      declinedError: new ZkdError('refused', declinedMessage, { details: { cluster: name, override: '--yes' } }),
    },
  ];
}

/**
 * Returns the question about a resize, if one is needed. Without a terminal, the exit code is 12 instead of 2, because
 * scripts expect code 12 when `up` rejects a change of size.
 */
export function buildResizeQuestions(
  resize: Resize,
  record: EnsembleRecord,
  confirmed: ConfirmedConsequences,
): Question[] {
  const questions = formatUnconfirmed(resize.questions, confirmed);
  if (questions.length === 0) return [];
  const { cluster } = record;
  const { size, observers } = resize.result.settings;
  const { meaning, declinedMessage } = buildQuestionTexts(cluster, questions, confirmed);
  const details = {
    cluster,
    removed: resize.removed.map(({ id }) => id),
    differences: findDifferences({ size, observers }, record),
    override: '--yes',
  };
  return [
    {
      text: `${meaning}${QUESTION_SUFFIX}`,
      noTerminalError: new ZkdError('refused', `${meaning}. Confirm it with --yes`, {
        suggestions: [USE_YES],
        details,
      }),
      declinedError: new ZkdError('refused', declinedMessage, { details }),
    },
  ];
}
