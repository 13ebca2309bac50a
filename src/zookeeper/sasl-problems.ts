/**
 * Explains SASL handshakes that ended before the server checked the password. A server does not report its reason, so
 * each text names all causes that lead to the same answer.
 */
import { ZkdError } from '../errors.js';
import { asShellWord } from '../runtime/text/encode-text.js';
import type { SaslProblem } from './client.js';

const FIPS_MODE = 'From 3.9.6 on, FIPS mode (the default) rejects SASL passwords';
const DISABLE_FIPS_MODE =
  `${FIPS_MODE}. To accept them, set fips-mode=false in zoo.cfg and restart the servers. ` +
  'For an ensemble of zkd: zkd cluster up --set fips-mode=false';

export const SASL_PROBLEMS: Readonly<Record<SaslProblem, { readonly why: string; readonly suggestion: string }>> = {
  rejected: {
    why: 'the server rejected SASL without checking the password, because it runs in FIPS mode or accepts only Kerberos',
    suggestion: DISABLE_FIPS_MODE,
  },
  'no-challenge': {
    why: 'the server did not ask for the SASL password, because it has no SASL configuration or runs in FIPS mode',
    suggestion: `Start the servers with a JAAS file that has a DigestLoginModule. ${DISABLE_FIPS_MODE}`,
  },
};

/** Replaces the advice to edit zoo.cfg, which zkd manages for its own ensembles. Returns other errors unchanged. */
export function withManagedFipsAdvice(error: unknown, cluster: string): unknown {
  if (!(error instanceof ZkdError) || !error.suggestions.some((text) => text.includes(DISABLE_FIPS_MODE))) return error;
  const advice = `${FIPS_MODE}. To accept them: zkd cluster up ${asShellWord(cluster)} --set fips-mode=false`;
  return error.suggesting(error.suggestions.map((text) => text.replace(DISABLE_FIPS_MODE, advice)));
}
