/** Creates the credential of a Kerberos login. */
import type { Credential, KerberosLogin } from './port.js';

export const kerberosCredential = (kerberos: KerberosLogin): Credential => ({
  scheme: 'kerberos',
  credential: '',
  kerberos,
});
