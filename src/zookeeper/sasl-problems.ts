/**
 * Explains SASL handshakes that ended before the server checked the password. A server does not report its reason, so
 * each text names all causes that lead to the same answer.
 */
import type { SaslProblem } from './client.js';

const DISABLE_FIPS_MODE =
  'From 3.9.6 on, FIPS mode (the default) rejects SASL passwords. To accept them, set fips-mode=false in zoo.cfg and restart the servers';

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
