/** Validates the user's TLS certificate, and describes it without its private key. Pure. */
import { createHash, createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { ZkdError } from '../../../errors.js';
import { findPemBlocks } from '../../../runtime/text/pem.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';

/** The description of a certificate in the settings. The certificate and its key are in a file in the container. */
export interface CertificateSummary {
  /** The name of the PEM file in the container, which differs for each certificate. */
  readonly file: string;
  /** The host names and IP addresses that the certificate is valid for. */
  readonly names: readonly string[];
  /** The expiry time in ISO 8601, UTC. */
  readonly expiresAt: string;
}

export interface Certificate {
  readonly summary: CertificateSummary;
  /** The content of the PEM file: the certificate, its CA certificates, and the private key. This is a secret. */
  readonly pem: string;
}

/** A PEM file that the user has passed. */
export interface PemFile {
  readonly path: string;
  readonly text: string;
}

/**
 * Parses a certificate and its key, which may be in the same file. Throws `usage` for anything that HAProxy could not
 * use. The error messages never contain any part of the key.
 */
export function parseCertificate(file: PemFile, keyFile: PemFile = file): Certificate {
  const chain = findPemBlocks(file.text, 'CERTIFICATE').map((pem) => parseX509(pem, file));
  if (chain.length === 0) {
    throw new ZkdError(
      'usage',
      `No certificate was found in ${file.path}: expected a PEM file with "-----BEGIN CERTIFICATE-----"`,
      {
        suggestions: [advice`Convert a DER file with: ${cmd`openssl x509 -inform der -in ${file.path} -out FILE`}`],
      },
    );
  }
  const key = parsePrivateKey(keyFile);
  // HAProxy expects the server's certificate first, followed by the CA certificates.
  const leaf = chain.find((certificate) => certificate.checkPrivateKey(key));
  if (!leaf)
    throw new ZkdError('usage', `The private key in ${keyFile.path} does not match the certificate in ${file.path}`);
  const certificates = [leaf, ...chain.filter((other) => other !== leaf)].map(String).join('');
  const digest = createHash('sha256').update(certificates).digest('hex').slice(0, 16);
  return {
    summary: {
      file: `certificate-${digest}.pem`,
      names: namesOf(leaf),
      expiresAt: new Date(leaf.validTo).toISOString(),
    },
    pem: `${certificates}${key.export({ type: 'pkcs8', format: 'pem' })}`,
  };
}

function parseX509(pem: string, { path }: PemFile): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw new ZkdError('usage', `A certificate in ${path} is damaged`);
  }
}

function parsePrivateKey(file: PemFile): KeyObject {
  const [pem] = findPemBlocks(file.text, 'PRIVATE KEY');
  if (pem === undefined) {
    throw new ZkdError(
      'usage',
      `No private key was found in ${file.path}: expected a PEM file with "-----BEGIN PRIVATE KEY-----"`,
      {
        suggestions: ['--certificate-key FILE'],
      },
    );
  }
  if (pem.includes('ENCRYPTED')) {
    throw new ZkdError(
      'usage',
      `The private key in ${file.path} is encrypted, and HAProxy cannot prompt for its password`,
      {
        suggestions: [cmd`openssl pkey -in ${file.path} -out FILE`],
      },
    );
  }
  try {
    return createPrivateKey(pem);
  } catch {
    throw new ZkdError('usage', `The private key in ${file.path} is damaged`);
  }
}

function namesOf({ subjectAltName, subject }: X509Certificate): string[] {
  const names = subjectAltName?.split(', ').map((name) => name.replace(/^[^:]*:/, ''));
  return names ?? [/^CN=(.*)$/m.exec(subject)?.[1] ?? subject];
}

const EXPIRY_WARNING_MS = 14 * 24 * 60 * 60 * 1000;

/** Returns a warning if the certificate has expired or expires soon, and null otherwise. */
export function expiryWarning({ expiresAt }: Pick<CertificateSummary, 'expiresAt'>, now = Date.now()): string | null {
  const remainingMs = Date.parse(expiresAt) - now;
  const day = expiresAt.slice(0, 10);
  if (remainingMs <= 0) return `the certificate expired on ${day}`;
  return remainingMs < EXPIRY_WARNING_MS ? `the certificate expires on ${day}` : null;
}

export function isCertificateSummary(value: unknown): value is CertificateSummary {
  if (typeof value !== 'object' || value === null) return false;
  const { file, names, expiresAt } = value as Partial<CertificateSummary>;
  const hasValidNames = Array.isArray(names) && names.every((name) => typeof name === 'string');
  const hasValidFile = /^certificate-[\da-f]{16}\.pem$/.test(file ?? '');
  const hasValidExpiry = !Number.isNaN(Date.parse(expiresAt ?? ''));
  return hasValidNames && hasValidFile && hasValidExpiry;
}
