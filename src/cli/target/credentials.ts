/** Reads the credentials and the TLS files of a target. They are read for each connection, because they may change. */
import { stat } from 'node:fs/promises';
import {
  loadTlsFiles,
  parseCredentials,
  readCredentials,
  type ClientConfig,
  type Credentials,
  type StoreSettings,
} from '../../servers/connection/index.js';
import { ZkdError } from '../../errors.js';
import type { AccessSettings } from '../../servers/remotes/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { decodeText, splitLines } from '../../runtime/text/decode-text.js';
import { checkEncoding } from '../../runtime/text/encoding-problems.js';
import { kerberosCredential, type TlsOptions } from '../../zookeeper/index.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { ClientConfigSource, Warn } from './client-config.js';
import type { Side } from './side.js';

export interface CredentialSource {
  readonly file?: string;
  /** The variable that applies without a file. */
  readonly variable?: string;
  /** Whether the user's Kerberos ticket applies without a file. */
  readonly usesTicket?: boolean;
  readonly serverPrincipal?: string;
  readonly readConfig?: ClientConfigSource;
}

export interface TlsSource {
  /** The side whose flags name the files, for messages. */
  readonly side: Side;
  readonly files: AccessSettings;
  /** The variable that can provide a passphrase. A remote has none. */
  readonly passphraseVariable?: string;
  /** The settings of `--client-config`, which apply where `files` has none. */
  readonly config?: ClientConfig;
}

/** The TLS flags of one side. Whether they ask for TLS may depend on a file that has not been read yet. */
export interface TlsSelection extends Omit<TlsSource, 'config'> {
  readonly readConfig?: ClientConfigSource;
}

interface ReadContext {
  readonly env: NodeJS.ProcessEnv;
  readonly warn: Warn;
}

/** Returns the first setting that asks for TLS. A passphrase alone does not. */
const findTlsSetting = (settings: AccessSettings): string | undefined =>
  (['tls-ca', 'tls-cert', 'tls-key', 'tls-server-name'] as const).find((name) => settings[name] !== undefined);

export const mayUseTls = (settings: AccessSettings): boolean =>
  findTlsSetting(settings) !== undefined || settings['client-config'] !== undefined;

/** Returns the source of the TLS files, or undefined if neither the flags nor `--client-config` ask for TLS. */
export async function resolveTls({ readConfig, ...source }: TlsSelection, warn: Warn): Promise<TlsSource | undefined> {
  const config = await readConfig?.(warn);
  if (config?.isSecure || findTlsSetting(source.files) !== undefined) return { ...source, config };
  if (config?.keyStore ?? config?.trustStore)
    warn(`zkd does not use the stores in "${config.file}", because it does not set zookeeper.client.secure=true`);
  return undefined;
}

export async function loadCredentials(source: CredentialSource, context: ReadContext): Promise<Credentials> {
  const config = await source.readConfig?.(context.warn);
  const credentials = await readSource(source, config, context);
  if (source.serverPrincipal !== undefined && !credentials.some(({ kerberos }) => kerberos))
    context.warn("The servers' principal has no effect, because zkd does not log in with Kerberos");
  const serverPrincipal = source.serverPrincipal ?? config?.kerberos.serverPrincipal;
  return credentials.map((credential) =>
    credential.kerberos
      ? kerberosCredential({ ...credential.kerberos, ...config?.kerberos, serverPrincipal })
      : credential,
  );
}

/** A pipe can be read only once, but a command may open several connections. */
const pipedCredentials = new WeakMap<CredentialSource, Promise<Credentials>>();

async function readSource(
  source: CredentialSource,
  config: ClientConfig | undefined,
  { env, warn }: ReadContext,
): Promise<Credentials> {
  const { file, variable, usesTicket } = source;
  if (file !== undefined) {
    const stats = await stat(file).catch(ignoreError('A missing file is reported when it is read'));
    const credentials = pipedCredentials.get(source) ?? readCredentials(file, { config, warn });
    if (stats && !stats.isFile()) pipedCredentials.set(source, credentials);
    return credentials;
  }
  if (usesTicket) return [kerberosCredential({})];
  return variable === undefined ? [] : parseCredentials(env[variable] ?? '', variable);
}

export async function loadTls(source: TlsSource, env: NodeJS.ProcessEnv): Promise<TlsOptions> {
  const { side, files, passphraseVariable, config } = source;
  const prefix = `${side}tls` as const;
  const { 'tls-key': key, 'tls-passphrase-file': passphraseFile, 'tls-server-name': serverName } = files;
  const trustStore = files['tls-ca'] === undefined ? config?.trustStore : undefined;
  const keyStore = files['tls-cert'] === undefined ? config?.keyStore : undefined;
  const { findSystemBundle, readTlsFiles } = await loadTlsFiles();
  // Without a trust store, Java trusts the CAs of the system.
  const ca = files['tls-ca'] ?? trustStore?.file ?? (config?.isSecure ? findSystemBundle() : undefined);
  const cert = files['tls-cert'] ?? keyStore?.file;
  if (ca === undefined && !config?.isSecure) {
    const bundle = findSystemBundle();
    const flag = `--${side}${findTlsSetting(files)}`;
    throw new ZkdError('usage', `${flag} requires --${prefix}-ca, with the CAs that signed the servers' certificates`, {
      suggestions:
        bundle === undefined ? [] : [advice`${cmd`--${prefix}-ca ${bundle}`}, for the CAs that this system trusts`],
    });
  }
  if (cert === undefined && key !== undefined) throw new ZkdError('usage', `--${prefix}-key requires --${prefix}-cert`);
  try {
    const passphrases = [
      ...(await readPassphrases(source, env)),
      ...(await readStorePassword(keyStore)),
      ...(await readStorePassword(trustStore)),
    ];
    const options = await readTlsFiles({ ca, cert, key, passphrases, passphraseFile, prefix, passphraseVariable });
    // A name on the command line is always checked.
    const acceptsAnyName = config?.verifiesHostName === false && serverName === undefined;
    return { ...options, serverName, ...(acceptsAnyName && { acceptsAnyName }) };
  } catch (error) {
    if (!config || !(keyStore ?? trustStore) || !(error instanceof ZkdError)) throw error;
    throw error.with({
      suggestions: [`Check the paths and passwords of the stores in "${config.file}"`, ...error.suggestions],
    });
  }
}

async function readPassphrases({ files, passphraseVariable }: TlsSource, env: NodeJS.ProcessEnv): Promise<string[]> {
  const file = files['tls-passphrase-file'];
  if (file !== undefined) return readPassphraseFile(file);
  const fromVariable = passphraseVariable && env[passphraseVariable];
  return splitLines(fromVariable?.replace(/^\uFEFF/, '') ?? '').filter(Boolean);
}

async function readStorePassword(store: StoreSettings | undefined): Promise<string[]> {
  if (store?.passwordFile !== undefined) return readPassphraseFile(store.passwordFile);
  return store?.password === undefined ? [] : [store.password];
}

async function readPassphraseFile(file: string): Promise<string[]> {
  const bytes = await readFileAtMost(file, { label: 'The passphrase', maxKilobytes: 64 });
  const lines = splitLines(decodeText(bytes));
  for (const [index, line] of lines.entries()) checkEncoding(line, file, index + 1);
  return lines.filter(Boolean);
}
