/** Finds the file with the CAs that the system trusts. Other files in the same folders may be distrusted. */
import { existsSync } from 'node:fs';

const BUNDLES = [
  // Debian, Ubuntu, Alpine and Arch
  '/etc/ssl/certs/ca-certificates.crt',
  // Red Hat
  '/etc/ssl/certs/ca-bundle.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  // SUSE
  '/etc/ssl/ca-bundle.pem',
  // macOS
  '/etc/ssl/cert.pem',
];

/** Returns the path of that file, or undefined if the system has none. */
export function findSystemBundle(): string | undefined {
  return BUNDLES.find((path) => existsSync(path));
}
