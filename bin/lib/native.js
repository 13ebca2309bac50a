// Copies the binaries of koffi, with which zkd calls the system's Kerberos library, into a build. koffi has one package
// for each platform, and npm installs only the one for this machine. koffi's own code is bundled, and loads it by name.
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGES = 'node_modules/@koromix';

/** Does nothing on a platform without a binary. Everything except Kerberos works there. */
export function copyNativeBinaries(root, folder) {
  const source = join(root, PACKAGES);
  if (existsSync(source)) cpSync(source, join(folder, PACKAGES), { recursive: true, dereference: true });
}
