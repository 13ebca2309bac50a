/** Flags for TLS connections to ZooKeeper servers. */
import { boolean, string } from '@oclif/core/flags';
import { FIRST_SIDE, SECOND_SIDE, variableOf, type Side } from '../../target/side.js';

const SUMMARIES = {
  ca: 'Connect with TLS, and trust the CAs in this file (PEM, DER, PKCS12 or JKS).',
  cert: 'Client certificate (PEM, DER, PKCS12 or JKS).',
  key: 'Private key of the client certificate. [default: the key in the certificate file]',
  'passphrase-file':
    'File with the passphrase of an encrypted key or store. [default: the value of ZKD_TLS_PASSPHRASE]',
  'server-name': 'Host name to expect in the server certificates. [default: the host in --connect]',
};

type Part = keyof typeof SUMMARIES;
const PARTS = Object.keys(SUMMARIES) as Part[];

function flagsOf<S extends Side>(side: S, summaryOf: (part: Part) => string) {
  const flag = (part: Part) =>
    string({
      env: variableOf(side, `tls-${part}`),
      helpValue: part === 'server-name' ? 'NAME' : 'FILE',
      summary: summaryOf(part),
      helpGroup: 'ZOOKEEPER',
    });
  return Object.fromEntries(PARTS.map((part) => [`${side}tls-${part}`, flag(part)])) as Record<
    `${S}tls-${Part}`,
    ReturnType<typeof flag>
  >;
}

export const tlsFlags = flagsOf(FIRST_SIDE, (part) => SUMMARIES[part]);

/** The TLS flags for the second ensemble. Without them, `--tls-*` applies to both sides. */
export const otherSideTlsFlags = {
  ...flagsOf(SECOND_SIDE, (part) => `Like --tls-${part}, for the second ZooKeeper.`),
  'to-plain': boolean({
    summary: 'Connect to the second ZooKeeper without TLS, even if --tls-ca is set.',
    exclusive: PARTS.map((part) => `to-tls-${part}`),
    helpGroup: 'ZOOKEEPER',
  }),
};
