/** Reads a key store in Java's own format, JKS. Pure. */
import { createHash } from 'node:crypto';

/** The entries of a store. Certificates are DER, and need no passphrase. */
export interface JavaKeyStore {
  readonly certificates: readonly Buffer[];
  readonly protectedKeys: readonly Buffer[];
}

const MAGIC_NUMBER = 'feedfeed';
const KEY_TAG = 1;
const CERTIFICATE_TAG = 2;
const TIMESTAMP_BYTES = 8;
const SHA1_BYTES = 20;

export const isJks = (bytes: Buffer): boolean => bytes.toString('hex', 0, 4) === MAGIC_NUMBER;

/** Reads the fields of a file one after another. Throws a `RangeError` at its end. */
class FieldReader {
  #rest: Buffer;

  constructor(bytes: Buffer) {
    this.#rest = bytes;
  }

  bytes(length: number): Buffer {
    if (length > this.#rest.length) throw new RangeError('The file ends within a field');
    const field = this.#rest.subarray(0, length);
    this.#rest = this.#rest.subarray(length);
    return field;
  }

  integer(length = 4): number {
    return this.bytes(length).readUIntBE(0, length);
  }

  text(): Buffer {
    return this.bytes(this.integer(2));
  }

  block(): Buffer {
    return this.bytes(this.integer());
  }

  /** Reads the content of a DER value. */
  derContent(): Buffer {
    this.bytes(1);
    const first = this.integer(1);
    return this.bytes(first < 0x80 ? first : this.integer(first - 0x80));
  }
}

/** Returns the entries of a store, or undefined if it is damaged. */
export function parseJks(bytes: Buffer): JavaKeyStore | undefined {
  try {
    return readEntries(new FieldReader(bytes.subarray(4)));
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function readEntries(reader: FieldReader): JavaKeyStore {
  const certificates: Buffer[] = [];
  const protectedKeys: Buffer[] = [];
  const hasCertificateTypes = reader.integer() > 1;
  const readCertificate = (): void => {
    if (hasCertificateTypes) reader.text();
    certificates.push(reader.block());
  };
  for (let entries = reader.integer(); entries > 0; entries -= 1) {
    const tag = reader.integer();
    if (tag !== KEY_TAG && tag !== CERTIFICATE_TAG) throw new RangeError('The kind of an entry is unknown');
    // The alias and the time of creation.
    reader.text();
    reader.bytes(TIMESTAMP_BYTES);
    if (tag === KEY_TAG) protectedKeys.push(readProtectedKey(reader.block()));
    const chainLength = tag === KEY_TAG ? reader.integer() : 1;
    for (let index = 0; index < chainLength; index += 1) readCertificate();
  }
  // The checksum of the file needs the passphrase, without which Java also reads a trust store.
  reader.bytes(SHA1_BYTES);
  return { certificates, protectedKeys };
}

/** Returns the data of an `EncryptedPrivateKeyInfo`, which follows the name of its algorithm. */
function readProtectedKey(der: Buffer): Buffer {
  const fields = new FieldReader(new FieldReader(der).derContent());
  fields.derContent();
  return fields.derContent();
}

/**
 * Returns a key as PKCS8, or undefined if the passphrase is wrong. A protected key consists of a salt, the key masked
 * with a chain of hashes, and a hash of the key.
 */
export function unprotectKey(protectedKey: Buffer, passphrase: string): Buffer | undefined {
  const secret = Buffer.from(passphrase, 'utf16le').swap16();
  const hash = (data: Buffer): Buffer => createHash('sha1').update(secret).update(data).digest();
  const key = Buffer.from(protectedKey.subarray(SHA1_BYTES, -SHA1_BYTES));
  let mask = protectedKey.subarray(0, SHA1_BYTES);
  for (const [index, byte] of key.entries()) {
    if (index % SHA1_BYTES === 0) mask = hash(mask);
    key[index] = byte ^ mask.readUInt8(index % SHA1_BYTES);
  }
  return hash(key).equals(protectedKey.subarray(-SHA1_BYTES)) ? key : undefined;
}
