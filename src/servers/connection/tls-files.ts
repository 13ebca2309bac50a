/**
 * Reads TLS files in the common formats: PEM, DER, PKCS12 and JKS, encrypted or not. Every error has the code `usage`,
 * and names the file.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { messageOf, ZkdError } from '../../errors.js';
import { readFileAtMost } from '../../runtime/streams/read-at-most.js';
import { asUtf8 } from '../../runtime/text/decode-text.js';
import { findPemBlocks } from '../../runtime/text/pem.js';
import { secureContextOf, type TlsOptions } from '../../zookeeper/index.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { isJks, parseJks, unprotectKey } from './jks.js';

export { findSystemBundle } from './system-cas.js';

export interface TlsFiles {
  /** Undefined selects the CAs that Node.js includes. */
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  /** The file with the private key. It defaults to the file of the certificate. */
  readonly key: string | undefined;
  /** The passphrases to try on each encrypted file. A key store and a trust store often have different ones. */
  readonly passphrases: readonly string[];
  /** The file that the passphrases come from, for messages. */
  readonly passphraseFile?: string;
  /** The prefix of the flags that named these files, for messages. */
  readonly prefix: 'tls' | 'to-tls';
  /** The variable that can provide a passphrase, for messages. Undefined if there is none, as for a remote. */
  readonly passphraseVariable?: string;
}

interface Content {
  readonly certificates: readonly X509Certificate[];
  /** Returns the private keys, which are decrypted only when they are needed. */
  readonly keys: () => KeyObject[];
}

const JCEKS_MAGIC_NUMBER = 'cececece';

/** Returns whether the bytes start like a PKCS12 store: with a sequence whose first value is the version 3. */
const isPkcs12 = (bytes: Buffer): boolean =>
  /^30(80|81..|82....|83......|[0-7].)02010330/.test(bytes.toString('hex', 0, 9));

const fileError = (file: string, problem: string, ...suggestions: Suggestion[]): ZkdError =>
  new ZkdError('usage', `File ${JSON.stringify(file)} ${problem}`, { suggestions, details: { file } });

/** Returns the parsed value in a list, or an empty list if parsing fails. */
function tryParse<T>(parse: () => T): T[] {
  try {
    return [parse()];
  } catch {
    return [];
  }
}

export async function readTlsFiles(files: TlsFiles): Promise<TlsOptions> {
  const { cert, prefix } = files;
  // Each file is read only once, because it may be a pipe.
  const contents = new Map<string, Content>();
  const read = async (file: string, label: string): Promise<Content> => {
    const cached = contents.get(file);
    if (cached) return cached;
    const bytes = await readFileAtMost(file, { label, maxKilobytes: 1024 });
    if (bytes.toString('latin1').trim() === '') throw fileError(file, 'is empty');
    const content = await decode(bytes, file, files);
    contents.set(file, content);
    return content;
  };
  const readCas = async (file: string): Promise<Buffer> => {
    const { certificates } = await read(file, 'The CA certificates');
    if (certificates.length > 0) return asPem(certificates);
    throw fileError(file, `has no certificate: --${prefix}-ca requires the certificates of the CAs`);
  };
  const ca = files.ca === undefined ? undefined : await readCas(files.ca);
  if (cert === undefined) return { ca };
  const { key: keyFile = cert } = files;
  const certContent = await read(cert, 'The client certificate');
  const keyContent = await read(keyFile, 'The private key');
  if (certContent.certificates.length === 0) {
    const hint = keyContent.certificates.length > 0 ? `: --${prefix}-cert and --${prefix}-key are swapped` : '';
    throw fileError(cert, `has no certificate${hint}`);
  }
  const keys = keyContent.keys();
  if (keys.length === 0) throw fileError(keyFile, `has no private key: pass the key file to --${prefix}-key`);
  for (const key of keys) {
    const first = certContent.certificates.find((certificate) => certificate.checkPrivateKey(key));
    if (!first) continue;
    const tls = {
      ca,
      cert: asPem([first, ...certContent.certificates.filter((certificate) => certificate !== first)]),
      key: Buffer.from(key.export({ type: 'pkcs8', format: 'pem' })),
    };
    try {
      secureContextOf(tls);
    } catch (error) {
      throw fileError(cert, `cannot be used: ${messageOf(error)}`);
    }
    return tls;
  }
  throw fileError(keyFile, `has a key that does not match the certificate in ${JSON.stringify(cert)}`);
}

const asPem = (certificates: readonly X509Certificate[]): Buffer =>
  Buffer.from(certificates.map((certificate) => certificate.toString()).join(''));

async function decode(bytes: Buffer, file: string, files: TlsFiles): Promise<Content> {
  const passphrases = [...files.passphrases, ''];
  if (bytes.toString('hex', 0, 4) === JCEKS_MAGIC_NUMBER) throw jceksError(file);
  if (isJks(bytes)) return decodeJks(bytes, file, files);
  if (isPkcs12(bytes)) {
    const { pkcs12ToPem } = await import('./pkcs12.js');
    for (const passphrase of passphrases) {
      const pem = pkcs12ToPem(bytes, passphrase);
      if (pem !== undefined) return decode(Buffer.from(pem), file, files);
    }
    throw lockedFileError(file, 'a PKCS12 store', files);
  }
  const text = asUtf8(bytes).toString();
  if (!text.includes('-----BEGIN ')) return decodeDer(bytes, passphrases);
  const decryptKey = (key: string): KeyObject => {
    const [decrypted] = passphrases.flatMap((passphrase) => tryParse(() => createPrivateKey({ key, passphrase })));
    if (decrypted) return decrypted;
    throw key.includes('ENCRYPTED')
      ? lockedFileError(file, 'an encrypted key', files)
      : fileError(file, 'has a damaged private key');
  };
  const certificates = findPemBlocks(text, 'CERTIFICATE').flatMap((block) =>
    tryParse(() => new X509Certificate(block)),
  );
  if (certificates.length === 0 && text.includes('CERTIFICATE-----'))
    throw fileError(file, 'has a damaged certificate');
  return { certificates, keys: () => findPemBlocks(text, 'PRIVATE KEY').map(decryptKey) };
}

function decodeDer(bytes: Buffer, passphrases: readonly string[]): Content {
  const keys = () =>
    (['pkcs8', 'pkcs1', 'sec1'] as const).flatMap((type) =>
      passphrases.flatMap((passphrase) =>
        tryParse(() => createPrivateKey({ key: bytes, format: 'der', type, passphrase })),
      ),
    );
  return { certificates: tryParse(() => new X509Certificate(bytes)), keys };
}

function decodeJks(bytes: Buffer, file: string, files: TlsFiles): Content {
  const store = parseJks(bytes);
  const certificates = store?.certificates.flatMap((der) => tryParse(() => new X509Certificate(der)));
  if (!store || certificates?.length !== store.certificates.length) throw fileError(file, 'is a damaged JKS store');
  const keys = (): KeyObject[] => {
    // Each key can have its own passphrase, and only one key is needed.
    const opened = store.protectedKeys.flatMap((key) =>
      files.passphrases.flatMap((passphrase) => unprotectKey(key, passphrase) ?? []),
    );
    if (opened.length === 0 && store.protectedKeys.length > 0) throw lockedFileError(file, 'a JKS store', files);
    return opened.flatMap((key) => tryParse(() => createPrivateKey({ key, format: 'der', type: 'pkcs8' })));
  };
  return { certificates, keys };
}

function jceksError(file: string): ZkdError {
  const converted = `${file.replace(/\.(jks|jceks)$/i, '')}.p12`;
  return fileError(
    file,
    'is a JCEKS store: convert it to PKCS12',
    cmd`keytool -importkeystore -srckeystore ${file} -destkeystore ${converted} -deststoretype PKCS12`,
  );
}

function lockedFileError(file: string, kind: string, files: TlsFiles): ZkdError {
  const { passphrases, passphraseFile, prefix, passphraseVariable } = files;
  if (passphraseFile !== undefined && passphrases.length === 0)
    return fileError(file, `is ${kind}, and the passphrase file ${JSON.stringify(passphraseFile)} is empty`);
  const problem = passphrases.length > 0 ? 'and the passphrase does not open it' : 'which needs a passphrase';
  const alternative = passphraseVariable === undefined ? '' : `, or set ${passphraseVariable}`;
  return fileError(file, `is ${kind}, ${problem}`, advice`Pass ${cmd`--${prefix}-passphrase-file FILE`}${alternative}`);
}
