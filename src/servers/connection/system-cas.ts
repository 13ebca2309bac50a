/**
 * Finds the CAs of the system where OpenSSL does by default: in one file, and in all files of one folder. Each system
 * has another name for its bundle, but keeps it or a link to it in one of those two places.
 */
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { findPemBlocks } from '../../runtime/text/pem.js';

interface CaFile {
  readonly path: string;
  readonly certificates: readonly string[];
}

const OPENSSL_FOLDER = '/etc/ssl';

/** Returns the CAs of the system in PEM format, or undefined if it has none. */
export function readSystemCas(folder: string = OPENSSL_FOLDER): Buffer | undefined {
  const distinct = new Set(readCaFiles(folder).flatMap(({ certificates }) => certificates));
  // OpenSSL would ignore everything after a damaged certificate.
  const intact = [...distinct].filter(isIntact);
  return intact.length === 0 ? undefined : Buffer.from(intact.join(''));
}

/** Returns the path of the system's file with the most CAs, or undefined if there is none. */
export function findSystemBundle(folder: string = OPENSSL_FOLDER): string | undefined {
  const files = readCaFiles(folder).filter(({ certificates }) => certificates.length > 0);
  return files.toSorted((a, b) => b.certificates.length - a.certificates.length)[0]?.path;
}

function readCaFiles(folder: string): CaFile[] {
  const paths = [join(folder, 'cert.pem'), ...listFolder(join(folder, 'certs'))];
  return paths.map((path) => ({ path, certificates: readCertificates(path) }));
}

function listFolder(folder: string): string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name));
  } catch (error) {
    logIgnoredError('The system may have its CAs in one file', error);
    return [];
  }
}

function readCertificates(path: string): string[] {
  try {
    const blocks = findPemBlocks(readFileSync(path, 'latin1'), 'CERTIFICATE');
    // Red Hat's file of "trusted certificates" also lists those that are distrusted.
    return blocks.filter((block) => block.startsWith('-----BEGIN CERTIFICATE-----'));
  } catch (error) {
    logIgnoredError('The path may be missing, a folder, or a private file', error);
    return [];
  }
}

function isIntact(certificate: string): boolean {
  try {
    return new X509Certificate(certificate).raw.length > 0;
  } catch (error) {
    logIgnoredError('The other CAs of the system still apply', error);
    return false;
  }
}
