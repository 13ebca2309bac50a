/** Asks the user to confirm what a change of an ensemble means. */
import { ZkdError } from '../../errors.js';
import { demandConsent, type Consent } from '../../runtime/consent.js';
import { differences } from '../model/differences.js';
import type { EnsembleRecord } from '../model/record.js';
import type { Resize } from '../plan/prepare-resize.js';

const suggestions = ['The same command with --yes'];
const meaning = (name: string, questions: readonly string[]): string =>
  `This change of ensemble "${name}" means ${questions.join('. It also means ')}`;

export async function agree(name: string, questions: readonly string[], consent: Consent): Promise<void> {
  if (questions.length === 0) return;
  const what = meaning(name, questions);
  await demandConsent(consent, {
    text: `${what}. Continue?`,
    unasked: new ZkdError('usage', `${what}. Confirm it with --yes`, {
      suggestions,
      details: { cluster: name, questions },
    }),
    declined: new ZkdError('refused', `Ensemble "${name}" was not changed`, {
      details: { cluster: name, override: '--yes' },
    }),
  });
}

/** Without a terminal this is exit 12 instead of 2, because scripts rely on another size being refused. */
export async function agreeToResize(
  { questions, removed, result }: Resize,
  record: EnsembleRecord,
  consent: Consent,
): Promise<void> {
  if (questions.length === 0) return;
  const [{ cluster }, { size, observers }] = [record, result.settings];
  const what = meaning(cluster, questions);
  const details = {
    cluster,
    removed: removed.map(({ id }) => id),
    differences: differences({ size, observers }, record),
    override: '--yes',
  };
  await demandConsent(consent, {
    text: `${what}. Continue?`,
    unasked: new ZkdError('refused', `${what}. Confirm it with --yes`, { suggestions, details }),
    declined: new ZkdError('refused', `Ensemble "${cluster}" was not changed`, { details }),
  });
}
