/** Warns about a chroot that does not exist. */
import { ignoreError } from '../../runtime/ignore-error.js';
import { findMissingChroot } from '../../servers/connection/index.js';
import { describeMissingChroot, type ZooKeeperSession } from '../../zookeeper/index.js';

/** Use this in a command for which a missing znode is no error, because that would hide a typo in the chroot. */
export async function warnIfChrootIsMissing(
  session: ZooKeeperSession,
  output: { readonly printWarningOnce: (text: string) => void },
): Promise<void> {
  const chroot = await findMissingChroot(session).catch(ignoreError('The next request reports the error'));
  if (chroot !== undefined) output.printWarningOnce(describeMissingChroot(chroot));
}
