/** Explains why a Kerberos login has failed, and what to do. Pure. */
import type { ExitCodeName } from '../../exit-codes.js';
import type { SessionReason } from '../../reasons.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { aboutCredentials, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { LoginError } from '../errors.js';
import type { KerberosLogin } from '../port.js';
import { KERBEROS_CODES } from './error-codes.js';
import type { HelperFailure } from './messages.js';

/** The values of `details.problem`. */
type Problem =
  | 'no-binding'
  | 'no-library'
  | 'no-realm'
  | 'no-ticket'
  | 'ticket-expired'
  | 'unknown-client'
  | 'unknown-server'
  | 'outdated-keytab'
  | 'clock-skew'
  | 'kdc-unavailable'
  | 'ticket-rejected'
  | 'no-kerberos'
  | 'other';

const PROBLEMS: ReadonlyMap<number | undefined, Problem> = new Map([
  [KERBEROS_CODES.unknownClient, 'unknown-client'],
  [KERBEROS_CODES.unknownServer, 'unknown-server'],
  [KERBEROS_CODES.preauthenticationFailed, 'outdated-keytab'],
  [KERBEROS_CODES.badIntegrity, 'outdated-keytab'],
  [KERBEROS_CODES.ticketExpired, 'ticket-expired'],
  [KERBEROS_CODES.clockSkew, 'clock-skew'],
  [KERBEROS_CODES.notInCache, 'no-ticket'],
  [KERBEROS_CODES.noCacheFile, 'no-ticket'],
  [KERBEROS_CODES.unknownRealm, 'no-realm'],
  [KERBEROS_CODES.noDefaultRealm, 'no-realm'],
  [KERBEROS_CODES.kdcUnreachable, 'kdc-unavailable'],
  [KERBEROS_CODES.unresolvedKdc, 'kdc-unavailable'],
]);

/** The problems that are not a denial. Commands that keep running wait for a KDC as they do for ZooKeeper. */
const OTHER_CODES: Readonly<Partial<Record<Problem, readonly [ExitCodeName, SessionReason]>>> = {
  'no-binding': ['failure', 'unsupported'],
  'no-library': ['failure', 'unsupported'],
  'kdc-unavailable': ['zookeeper-unavailable', 'connection-lost'],
};

const CHECK_KDC = 'Check the realm and its KDCs in /etc/krb5.conf, or in the file that KRB5_CONFIG names';

export interface LoginAttempt {
  readonly login: KerberosLogin;
  /** The server's principal, for messages. */
  readonly serverPrincipal: string;
  /** The prefix of the flags for this server, such as `to-`. */
  readonly flagPrefix: string;
}

function loginError(problem: Problem, explanation: string, suggestions: readonly Suggestion[]): LoginError {
  const [code, reason] = OTHER_CODES[problem] ?? ['denied', 'auth-failed'];
  const details = { reason, path: null, scheme: 'kerberos', problem };
  return new LoginError(code, explanation, { details, suggestions });
}

const suggestServerPrincipal = ({ flagPrefix }: LoginAttempt): string =>
  `Pass the principal in the servers' JAAS file with --${flagPrefix}server-principal, such as zookeeper/%h@REALM`;

const suggestKinit = ({ principal = 'USER@REALM' }: KerberosLogin): string =>
  `Get a ticket with: ${String(cmd`kinit ${principal}`)}`;

export function helperError({ kind, text, code }: HelperFailure, attempt: LoginAttempt): LoginError {
  const { login } = attempt;
  const problem = kind === 'gssapi' ? (PROBLEMS.get(code) ?? 'other') : kind;
  const because = (summary: string, ...suggestions: Suggestion[]): LoginError =>
    loginError(problem, `${summary} (${text.split('\n', 1).join('')})`, suggestions);
  if (problem === 'no-binding') {
    const summary = `this installation of zkd cannot call libraries on ${process.platform}-${process.arch}`;
    return because(
      summary,
      'Build zkd on this machine: a package supports Kerberos only on the platform that built it',
    );
  }
  if (problem === 'no-library') {
    const install = 'Install libgssapi-krb5-2 on Debian and Ubuntu, or krb5-libs on Red Hat and Alpine';
    return because('the GSSAPI library cannot be loaded', install);
  }
  if (problem === 'no-realm') return because('the realm is not configured', CHECK_KDC);
  if (problem === 'kdc-unavailable') return because('no KDC can be reached', CHECK_KDC);
  if (problem === 'clock-skew') return because("this machine's clock differs from the KDC's", 'Synchronise the clocks');
  if (problem === 'unknown-server')
    return because("the KDC does not know the server's principal", suggestServerPrincipal(attempt));
  if (problem === 'unknown-client')
    return because('the KDC does not know your principal', 'Check that the principal still exists in the realm');
  if (problem === 'ticket-expired') {
    const useKeytab = `For a command that keeps running, pass a keytab with --${attempt.flagPrefix}auth-file`;
    return because('your ticket has expired', suggestKinit(login), useKeytab);
  }
  if (problem === 'no-ticket' && login.keytab === undefined) return because('you have no ticket', suggestKinit(login));
  if (problem === 'outdated-keytab' && login.keytab !== undefined)
    return because(
      `the KDC rejected the key in "${login.keytab}"`,
      'Export the keytab again: its key may have changed',
    );
  return because('GSSAPI reported an error', 'To see each step, run the same command with KRB5_TRACE=FILE');
}

export const silentKdcError = (limitMs: number): LoginError =>
  loginError('kdc-unavailable', `no KDC responded within ${formatDurationMs(limitMs)}`, [
    CHECK_KDC,
    'If the KDC is only slow, raise both --timeout and --session-timeout',
  ]);

export const rejectedTicketError = (attempt: LoginAttempt): LoginError =>
  loginError('ticket-rejected', `the server rejected the ticket for ${attempt.serverPrincipal}`, [
    suggestServerPrincipal(attempt),
    "The server's log has the reason. Its keytab may be outdated, or its clock may differ",
  ]);

export const noKerberosError = (): LoginError =>
  loginError('no-kerberos', 'the server ignored the ticket, because it is not configured for Kerberos', [
    aboutCredentials('Use a password in ZKD_AUTH or --auth-file, or no credentials'),
  ]);
