/** Checks the credential files of a new remote, so that a mistake shows when it is added and not when it is needed. */
import { isAbsolute } from 'node:path';
import { ZkdError } from '../../errors.js';
import type { AccessSettings } from '../../servers/remotes/index.js';
import { clientConfigSource, type Warn } from './client-config.js';
import { loadCredentials, loadTls, resolveTls } from './credentials.js';
import { FIRST_SIDE } from './side.js';

/** Like Java, zkd resolves these paths in the working directory, so the remote would work only in this one. */
function rejectRelativePaths(file: string | undefined, paths: readonly (string | undefined)[]): void {
  const relative = paths.find((path) => path !== undefined && !isAbsolute(path));
  if (relative === undefined) return;
  throw new ZkdError('usage', `File "${file}" names "${relative}", but a remote requires absolute paths`);
}

/** Rejects with `usage` if a later command could not use the files, whose paths must be absolute. */
export async function checkRemoteFiles(access: AccessSettings, usesTicket: boolean, warn: Warn): Promise<void> {
  const { 'auth-file': file, 'client-config': configFile, 'server-principal': serverPrincipal } = access;
  const readConfig = clientConfigSource(configFile);
  const credentials = await loadCredentials({ file, usesTicket, serverPrincipal, readConfig }, { env: {}, warn });
  const keytabs = credentials.map(({ kerberos }) => kerberos?.keytab);
  rejectRelativePaths(file, keytabs);
  const tls = await resolveTls({ side: FIRST_SIDE, files: access, readConfig }, warn);
  if (!tls) return;
  const stores = [tls.config?.keyStore, tls.config?.trustStore];
  const storeFiles = stores.flatMap((store) => [store?.file, store?.passwordFile]);
  rejectRelativePaths(configFile, storeFiles);
  await loadTls(tls, {});
}
