import { issueMember } from '../../src/cluster/member/certificates.js';
import { formatIdentity, parseKeys } from '../../src/cluster/model/keys.js';
import { TLS_FILE } from '../../src/cluster/model/names.js';
import type { Engine } from '../../src/engine/index.js';

/** Restarts a member of a secure ensemble with a certificate that is valid for this time, which may be negative. */
export async function replaceCertificate(engine: Engine, container: string, validMs: number): Promise<void> {
  const keys = parseKeys(String(await engine.readFile(container, TLS_FILE.keys)));
  if (!keys) throw new Error(`${container} has no keys`);
  const content = formatIdentity(await issueMember(keys, [container, 'localhost', '127.0.0.1'], validMs));
  await engine.writeFiles(container, [{ path: TLS_FILE.member, content, mode: 0o600, uid: 1000, gid: 1000 }]);
  await engine.restartContainer(container, { timeoutMs: 1 });
}
