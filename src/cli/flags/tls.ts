/** Flags for TLS connections to ZooKeeper servers. */
import { boolean, string } from '@oclif/core/flags';
import { loadTlsFiles } from '../../connection/index.js';
import { ZkdError } from '../../errors.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeLines } from '../../runtime/text/decode-text.js';
import type { TlsOptions } from '../../zookeeper/index.js';
import type { RemoteFlagValues } from './remote.js';

const SUMMARIES = {
  ca: 'Connect with TLS, and trust the CAs in this file (PEM, DER or PKCS12).',
  cert: 'Client certificate (PEM, DER or PKCS12).',
  key: 'Private key of the client certificate. [default: the key in the certificate file]',
  'passphrase-file':
    'File with the passphrase of an encrypted key or store. [default: the value of ZKD_TLS_PASSPHRASE]',
  'server-name': 'Host name to expect in the server certificates. [default: the host in --connect]',
};

type Part = keyof typeof SUMMARIES;
type Prefix = 'tls' | 'to-tls';
const PARTS = Object.keys(SUMMARIES) as Part[];

const variableOf = (flag: string): string => `ZKD_${flag.toUpperCase().replaceAll('-', '_')}`;

function flagsOf<P extends Prefix>(prefix: P, summaryOf: (part: Part) => string) {
  const flag = (part: Part) =>
    string({
      env: variableOf(`${prefix}-${part}`),
      helpValue: part === 'server-name' ? 'NAME' : 'FILE',
      summary: summaryOf(part),
      helpGroup: 'ZOOKEEPER',
    });
  return Object.fromEntries(PARTS.map((part) => [`${prefix}-${part}`, flag(part)])) as Record<
    `${P}-${Part}`,
    ReturnType<typeof flag>
  >;
}

export const tlsFlags = flagsOf('tls', (part) => SUMMARIES[part]);

/** The TLS flags for the second ensemble. Without them, `--tls-*` applies to both sides. */
export const otherSideTlsFlags = {
  ...flagsOf('to-tls', (part) => `Like --tls-${part}, for the second ZooKeeper.`),
  'to-plain': boolean({
    summary: 'Connect to the second ZooKeeper without TLS, even if --tls-ca is set.',
    exclusive: PARTS.map((part) => `to-tls-${part}`),
    helpGroup: 'ZOOKEEPER',
  }),
};

/** Parsed values of {@link tlsFlags} and {@link otherSideTlsFlags}. */
export type TlsFlagValues = { readonly [Name in `${Prefix}-${Part}`]?: string | undefined };

export const hasTls = (flags: TlsFlagValues, prefix: Prefix): boolean =>
  PARTS.some((part) => part !== 'passphrase-file' && flags[`${prefix}-${part}`] !== undefined);

const SYSTEM_CAS = process.platform === 'darwin' ? '/etc/ssl/cert.pem' : '/etc/ssl/certs/ca-certificates.crt';

/**
 * Reads the files that the TLS flags name. Returns undefined for a connection without TLS. Without `env`, no variable
 * can provide a passphrase.
 */
export async function readTls(
  flags: TlsFlagValues & RemoteFlagValues,
  env: NodeJS.ProcessEnv | undefined,
  prefix: Prefix,
): Promise<TlsOptions | undefined> {
  if (!hasTls(flags, prefix)) return undefined;
  const [ca, cert, key, file, serverName] = PARTS.map((part) => flags[`${prefix}-${part}`]);
  if (ca === undefined) {
    throw new ZkdError('usage', `TLS requires --${prefix}-ca, with the CAs that signed the servers' certificates`, {
      suggestions: [`--${prefix}-ca ${SYSTEM_CAS}, for the CAs that this system trusts`],
    });
  }
  if (cert === undefined && key !== undefined) throw new ZkdError('usage', `--${prefix}-key requires --${prefix}-cert`);
  const remote = prefix === 'tls' ? flags.remote : flags['to-remote'];
  const passphraseVariable = remote || !env ? undefined : variableOf(`${prefix}-passphrase`);
  const variable = passphraseVariable && env?.[passphraseVariable];
  const bytes =
    file === undefined
      ? Buffer.from(variable ?? '')
      : await readFileAtMost(file, { label: 'The passphrase', maxKilobytes: 64 });
  const passphrases = decodeLines(bytes, `File ${JSON.stringify(file)}`).filter(Boolean);
  const { readTlsFiles } = await loadTlsFiles();
  const options = await readTlsFiles({ ca, cert, key, passphrases, prefix, passphraseVariable });
  return { ...options, serverName };
}
