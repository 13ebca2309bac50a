/** Reads the credentials and the TLS files of a target. They are read for each connection, because they may change. */
import { loadTlsFiles, parseCredentials, readCredentials, type Credentials } from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import type { AccessSettings } from '../../servers/remotes/index.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeLines } from '../../runtime/text/decode-text.js';
import type { TlsOptions } from '../../zookeeper/index.js';
import type { Side } from './side.js';

export interface CredentialSource {
  readonly file?: string;
  /** The variable that applies without a file. */
  readonly variable?: string;
}

export interface TlsSource {
  /** The side whose flags name the files, for messages. */
  readonly side: Side;
  readonly files: AccessSettings;
  /** The variable that can provide a passphrase. A remote has none. */
  readonly passphraseVariable?: string;
}

const SYSTEM_CAS = process.platform === 'darwin' ? '/etc/ssl/cert.pem' : '/etc/ssl/certs/ca-certificates.crt';

/** Returns the first setting that asks for TLS. A passphrase alone does not. */
const findTlsSetting = (settings: AccessSettings): string | undefined =>
  (['tls-ca', 'tls-cert', 'tls-key', 'tls-server-name'] as const).find((name) => settings[name] !== undefined);

export const hasTls = (settings: AccessSettings): boolean => findTlsSetting(settings) !== undefined;

/** Warns about a file without credentials. That is not an error, because the znodes may be open to everyone. */
export async function loadCredentials(
  { file, variable }: CredentialSource,
  { env, warn }: { readonly env: NodeJS.ProcessEnv; readonly warn: (text: string) => void },
): Promise<Credentials> {
  if (file === undefined) return variable === undefined ? [] : parseCredentials(env[variable] ?? '', variable);
  const credentials = await readCredentials(file);
  // /dev/null is the way to turn off the credentials of a remote or a variable.
  if (credentials.length === 0 && file !== '/dev/null')
    warn(`The credentials file ${JSON.stringify(file)} is empty or has only comments, so zkd does not authenticate`);
  return credentials;
}

export async function loadTls(
  { side, files, passphraseVariable }: TlsSource,
  env: NodeJS.ProcessEnv,
): Promise<TlsOptions> {
  const prefix = `${side}tls` as const;
  const { 'tls-ca': ca, 'tls-cert': cert, 'tls-key': key, 'tls-passphrase-file': passphraseFile } = files;
  if (ca === undefined) {
    const flag = `--${side}${findTlsSetting(files)}`;
    throw new ZkdError('usage', `${flag} requires --${prefix}-ca, with the CAs that signed the servers' certificates`, {
      suggestions: [`--${prefix}-ca ${SYSTEM_CAS}, for the CAs that this system trusts`],
    });
  }
  if (cert === undefined && key !== undefined) throw new ZkdError('usage', `--${prefix}-key requires --${prefix}-cert`);
  const fromVariable = passphraseVariable && env[passphraseVariable];
  const bytes =
    passphraseFile === undefined
      ? Buffer.from(fromVariable ?? '')
      : await readFileAtMost(passphraseFile, { label: 'The passphrase', maxKilobytes: 64 });
  const passphrases = decodeLines(bytes, `File ${JSON.stringify(passphraseFile)}`).filter(Boolean);
  const { readTlsFiles } = await loadTlsFiles();
  const options = await readTlsFiles({ ca, cert, key, passphrases, passphraseFile, prefix, passphraseVariable });
  return { ...options, serverName: files['tls-server-name'] };
}
