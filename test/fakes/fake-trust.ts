/** The trust store of a fake member: whom it accepts, and the script that replaces it. */
import { createHash, X509Certificate } from 'node:crypto';
import type { ExecResult } from '../../src/engine/index.js';
import { findPemBlocks } from '../../src/runtime/text/pem.js';
import type { Address } from '../../src/zookeeper/index.js';
import type { FakeContainer } from './fake-engine.js';

const USERS = '/conf/users.pem';
const MAX_PARSED = 100;

const parsed = new Map<string, X509Certificate>();

/** Parses each text only once: that takes about a millisecond, and every four-letter word needs a certificate. */
export function parseCertificate(pem: string | Buffer): X509Certificate {
  const text = pem.toString();
  const certificate = parsed.get(text) ?? new X509Certificate(text);
  if (parsed.size >= MAX_PARSED) parsed.clear();
  parsed.set(text, certificate);
  return certificate;
}

export const trustStoreOf = ({ files }: FakeContainer): string => files.get(USERS)?.content?.toString() ?? '';

/** Checks only certificates that have an issuer of their own, as those of users do. */
export function acceptsClient(trustStore: string, { tls }: Address): boolean {
  const client = tls?.cert && parseCertificate(tls.cert);
  if (!client || !client.issuer.startsWith('CN=zkd user ')) return true;
  return findPemBlocks(trustStore, 'CERTIFICATE').some((issuer) => client.verify(parseCertificate(issuer).publicKey));
}

/** Simulates `replace-trust-store.sh`. Returns undefined for other commands. */
export function runTrustScript(
  container: FakeContainer,
  command: readonly string[],
  content: string,
): Partial<ExecResult> | undefined {
  if (command.at(-3) !== USERS) return undefined;
  if (createHash('sha256').update(trustStoreOf(container)).digest('hex') !== command.at(-1)) return { exitCode: 9 };
  container.files.put({ path: USERS, content, mode: 0o644, uid: 1000, gid: 1000 });
  return {};
}
