/** Checks access, certificates, releases and monitoring. Pure. */
import { compareVersions } from '../../../runtime/text/versions.js';
import { Advice, inNewContainer } from '../../../runtime/text/suggestion.js';
import {
  checkEachServer,
  fail,
  NO_RESPONSE,
  pass,
  numericSetting,
  combineFindings,
  unknown,
  warn,
  type Check,
  type Finding,
  type OptionalCheck,
} from '../finding.js';
import { suggestWhitelist, suggestChange } from '../suggest-change.js';
import type { ServerFacts } from '../server-facts.js';
import type { Certificate } from '../facts.js';
import { serviceOf } from '../definition/config-source.js';

const OPEN_PORT = 'every machine that reaches its port can write, without credentials';
const EXPIRY_WARNING_MS = 30 * 24 * 3600_000;

export const checkOpenAccess = checkEachServer((server) => {
  const { isExposed, allowsAnonymousWrites } = server;
  if (isExposed === false && server.runsIn === 'pod')
    return pass('this port listens only on the loopback address of its pod');
  if (isExposed === false) return pass('the port is not published beyond this machine');
  if (allowsAnonymousWrites === false) return pass('a client without credentials cannot write in /');
  if (allowsAnonymousWrites === undefined) return NO_RESPONSE;
  if (!isExposed)
    return unknown(
      'any client can write, and it is unknown whether other machines reach it',
      "Pass the server's network address to --connect",
    );
  if (server.runsIn === 'pod')
    return warn(
      'every pod that reaches its port can write, without credentials',
      'Unless a NetworkPolicy admits only its clients, add one, or require TLS with client certificates',
    );
  if (server.runsIn === 'host' || server.runtime?.sharedNetwork === 'host')
    return warn(OPEN_PORT, 'Close the port with a firewall, or require TLS with client certificates');
  if (serviceOf(server))
    return warn(
      OPEN_PORT,
      inNewContainer('Under "ports", publish it only as "127.0.0.1:HOST_PORT:PORT", unless a firewall protects it'),
    );
  const general =
    'Publish the port on 127.0.0.1 only, close it with a firewall, or require TLS with client certificates';
  return warn(OPEN_PORT, suggestChange(server, { flags: ['--secure'], general }));
});

/** Checks whether a server that was reached without TLS has a second port with a certificate. */
function checkOtherPort(servers: readonly ServerFacts[]): Finding {
  if (!servers.some(({ status }) => status)) return NO_RESPONSE;
  const port = servers
    .map((server) => numericSetting(server, 'secureClientPort') ?? 0)
    .find((securePort) => securePort > 0);
  if (port === undefined) return pass('this port has no TLS');
  return unknown(`the certificate of port ${port} was not checked`, 'Pass that port to --connect, with --tls-ca');
}

export const checkCertificates: Check = ({ certificates, servers, nowMs }) => {
  if (!certificates) return checkOtherPort(servers);
  const unreachable = servers.filter(({ status }) => !status);
  const serverFindings = unreachable.map(({ name, causeKind }) =>
    causeKind === 'certificate-expired'
      ? fail(`the certificate of ${name} has expired`, 'Renew the certificate')
      : unknown(`${name} did not present a certificate`),
  );
  return combineFindings([...serverFindings, ...certificates.map((certificate) => checkExpiry(certificate, nowMs))]);
};

function checkExpiry({ subject, expiresAt, fix }: Certificate, nowMs: number): Finding {
  const remainingMs = Date.parse(expiresAt) - nowMs;
  const day = expiresAt.slice(0, 10);
  if (remainingMs < 0) return fail(`the certificate of ${subject} expired on ${day}`, fix);
  if (remainingMs < EXPIRY_WARNING_MS) return warn(`the certificate of ${subject} expires on ${day}`, fix);
  return pass('no certificate expires within 30 days');
}

export const checkSecurity: OptionalCheck = ({ security: warnings }) => {
  if (!warnings) return undefined;
  return warnings.length > 0 ? combineFindings(warnings.map(toFinding)) : pass('no warning about ports, keys or users');
};

/** Splits a warning of `status` into its text and the command that it ends with. */
function toFinding(warning: Advice): Finding {
  const command = warning.parts.at(-1);
  if (typeof command !== 'object') return warn(String(warning));
  const text = String(new Advice(warning.parts.slice(0, -1)));
  return warn(text.replace(/: $/, ''), new Advice([command]));
}

/**
 * Bugs that can make members lose acknowledged writes. Each entry has the first affected release, and the first release
 * with the fix.
 */
const DATA_LOSS_BUGS = [
  { id: 3911, from: '3.4', fixed: '3.5.9' },
  { id: 3911, from: '3.6', fixed: '3.6.3' },
  { id: 4785, from: '3.5.9', fixed: '3.8.5' },
  { id: 4785, from: '3.9', fixed: '3.9.2' },
  { id: 4409, from: '3.6', fixed: '3.9.3' },
  { id: 4925, from: '3.9.3', fixed: '3.9.4' },
];

export const checkRelease = checkEachServer((server) => {
  const { version, mode } = server.status ?? {};
  if (!version) return server.status ? unknown('it does not report a ZooKeeper version') : NO_RESPONSE;
  const bugs = DATA_LOSS_BUGS.filter(
    ({ from, fixed }) =>
      mode !== 'standalone' && compareVersions(version, from) >= 0 && compareVersions(version, fixed) < 0,
  );
  if (bugs.length === 0)
    return pass(`no data-loss bug is known in ${version}${mode === 'standalone' ? ' as a single server' : ''}`);
  const issues = bugs.map(({ id }) => `ZOOKEEPER-${id}`).join(', ');
  return warn(
    `a member running ${version} can lose writes in rare cases (${issues})`,
    suggestChange(server, {
      flags: ['--image', 'zookeeper:3.9', '--pull', 'always'],
      general: 'Upgrade to 3.9.4 or later',
    }),
  );
});

export const checkMonitoring = checkEachServer((server) => {
  const { rejectedWords } = server;
  const missingWords = `the whitelist does not allow ${rejectedWords.join(', ')}`;
  if (rejectedWords.includes('mntr'))
    return warn(`${missingWords}, so most exporters and Solr's status page get no data`, suggestWhitelist(server));
  if (!server.status || !server.metrics) return NO_RESPONSE;
  return pass(rejectedWords.length > 0 ? `"mntr" is allowed; ${missingWords}, which Solr needs` : '"mntr" is allowed');
});
