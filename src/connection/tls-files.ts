/**
 * Reads TLS files as people have them: PEM, DER and PKCS12, also encrypted. Each mistake is `usage`, and names the
 * file.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { messageOf, ZkdError } from '../errors.js';
import { readFileAtMost } from '../runtime/streams/read-at-most.js';
import { asUtf8 } from '../runtime/text/decode-text.js';
import { asShellWord } from '../runtime/text/encode-text.js';
import { findPemBlocks } from '../runtime/text/pem.js';
import { secureContextOf, type TlsOptions } from '../zookeeper/index.js';

export interface TlsFiles {
  readonly ca: string;
  readonly cert: string | undefined;
  /** Default: the file of the certificate. */
  readonly key: string | undefined;
  /** Each is tried on each encrypted file: a key store and a trust store often have different ones. */
  readonly passphrases: readonly string[];
  /** How the flags begin, for messages. */
  readonly prefix: 'tls' | 'to-tls';
}

interface Content {
  readonly certificates: readonly X509Certificate[];
  /** Decrypted only when they are needed. */
  readonly keys: () => KeyObject[];
}

/** Whether the bytes begin as a PKCS12 store does: a sequence whose first value is the version 3. */
const isPkcs12 = (bytes: Buffer): boolean =>
  /^30(80|81..|82....|83......|[0-7].)02010330/.test(bytes.toString('hex', 0, 9));

const wrong = (file: string, what: string, ...suggestions: string[]): ZkdError =>
  new ZkdError('usage', `File ${JSON.stringify(file)} ${what}`, { suggestions, details: { file } });

/** The result as a list, which is empty if it cannot be made. */
function tried<T>(make: () => T): T[] {
  try {
    return [make()];
  } catch {
    return [];
  }
}

export async function readTlsFiles(files: TlsFiles): Promise<TlsOptions> {
  const { ca, cert, prefix } = files;
  // Each file is read once: it may be a pipe.
  const contents = new Map<string, Content>();
  const read = async (file: string, what: string): Promise<Content> => {
    const content =
      contents.get(file) ??
      (await decode(await readFileAtMost(file, { label: what, maxKilobytes: 1024 }), file, files));
    contents.set(file, content);
    return content;
  };
  const authorities = (await read(ca, 'The certificate authorities')).certificates;
  if (authorities.length === 0) throw wrong(ca, `has no certificate: --${prefix}-ca needs those of the authorities`);
  if (cert === undefined) return { ca: asPem(authorities) };
  const { key: keyFile = cert } = files;
  const own = await read(cert, 'The client certificate');
  const other = await read(keyFile, 'The private key');
  if (own.certificates.length === 0)
    throw wrong(
      cert,
      `has no certificate${other.certificates.length > 0 ? `: --${prefix}-cert and --${prefix}-key are swapped` : ''}`,
    );
  const keys = other.keys();
  if (keys.length === 0) throw wrong(keyFile, `has no private key: give its file with --${prefix}-key`);
  for (const key of keys) {
    const first = own.certificates.find((certificate) => certificate.checkPrivateKey(key));
    if (!first) continue;
    const tls = {
      ca: asPem(authorities),
      cert: asPem([first, ...own.certificates.filter((one) => one !== first)]),
      key: Buffer.from(key.export({ type: 'pkcs8', format: 'pem' })),
    };
    try {
      secureContextOf(tls);
    } catch (error) {
      throw wrong(cert, `cannot be used: ${messageOf(error)}`);
    }
    return tls;
  }
  throw wrong(keyFile, `has the key of another certificate than that in ${JSON.stringify(cert)}`);
}

const asPem = (certificates: readonly X509Certificate[]): Buffer =>
  Buffer.from(certificates.map((one) => one.toString()).join(''));

async function decode(bytes: Buffer, file: string, files: TlsFiles): Promise<Content> {
  const passphrases = [...files.passphrases, ''];
  if (['feedfeed', 'cececece'].includes(bytes.toString('hex', 0, 4))) {
    const stores = `-srckeystore ${asShellWord(file)} -destkeystore ${asShellWord(`${file.replace(/\.jks$/i, '')}.p12`)}`;
    throw wrong(
      file,
      'is a Java key store (JKS): convert it to PKCS12',
      `keytool -importkeystore ${stores} -deststoretype PKCS12`,
    );
  }
  if (isPkcs12(bytes)) {
    const { pkcs12ToPem } = await import('./pkcs12.js');
    for (const passphrase of passphrases) {
      const pem = pkcs12ToPem(bytes, passphrase);
      if (pem !== undefined) return decode(Buffer.from(pem), file, files);
    }
    throw locked(file, 'a PKCS12 store', files);
  }
  const text = asUtf8(bytes).toString();
  if (!text.includes('-----BEGIN ')) {
    const keys = () =>
      (['pkcs8', 'pkcs1', 'sec1'] as const).flatMap((type) =>
        passphrases.flatMap((passphrase) =>
          tried(() => createPrivateKey({ key: bytes, format: 'der', type, passphrase })),
        ),
      );
    return { certificates: tried(() => new X509Certificate(bytes)), keys };
  }
  const keyOf = (key: string): KeyObject => {
    const [opened] = passphrases.flatMap((passphrase) => tried(() => createPrivateKey({ key, passphrase })));
    if (opened) return opened;
    throw key.includes('ENCRYPTED')
      ? locked(file, 'an encrypted key', files)
      : wrong(file, 'has a damaged private key');
  };
  const certificates = findPemBlocks(text, 'CERTIFICATE').flatMap((block) => tried(() => new X509Certificate(block)));
  if (certificates.length === 0 && text.includes('CERTIFICATE-----')) throw wrong(file, 'has a damaged certificate');
  return { certificates, keys: () => findPemBlocks(text, 'PRIVATE KEY').map(keyOf) };
}

const locked = (file: string, what: string, { passphrases, prefix }: TlsFiles): ZkdError =>
  wrong(
    file,
    `is ${what}, ${passphrases.length > 0 ? 'and the passphrase does not open it' : 'which needs a passphrase'}`,
    `--${prefix}-passphrase-file FILE, or the variable ZKD_${prefix.toUpperCase().replace('-', '_')}_PASSPHRASE`,
  );
