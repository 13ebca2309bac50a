/** Writes the trust store of a member on one engine, and no other file. */
import { createHash } from 'node:crypto';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { TLS_FILE } from '../model/names.js';
import type { UserCertificate } from '../model/security.js';
import { withOnlyUsers } from '../model/trust-store.js';
import { FILE_OWNER } from './files.js';
import REPLACE from './replace-trust-store.sh';

const CONCURRENT_CHANGE_EXIT_CODE = 9;

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex');

/**
 * Atomically replaces the trust store of a running member with `to`. If the current content is not `from`, changes
 * nothing and returns false.
 */
export async function replaceTrustStore(
  engine: Engine,
  container: string,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<boolean> {
  const command = ['sh', '-c', REPLACE, 'zkd', TLS_FILE.users, digestOf(to), digestOf(from)];
  const { exitCode, stderr } = await engine.exec(container, { command, stdin: to });
  if (exitCode === 0 || exitCode === CONCURRENT_CHANGE_EXIT_CODE) return exitCode === 0;
  const cause = stderr.toString().trim() || `exit code ${exitCode}`;
  throw new ZkdError('failure', `Cannot write ${TLS_FILE.users} in container "${container}": ${cause}`);
}

/** Makes a stopped member trust exactly these users. A member without a trust store accepts nobody, and is skipped. */
export async function writeUsers(engine: Engine, container: string, users: readonly UserCertificate[]): Promise<void> {
  const currentContent = await engine.readFile(container, TLS_FILE.users);
  if (!currentContent?.length) return;
  const content = withOnlyUsers(currentContent.toString(), users);
  await engine.writeFiles(container, [{ path: TLS_FILE.users, content, mode: 0o644, ...FILE_OWNER }]);
}
