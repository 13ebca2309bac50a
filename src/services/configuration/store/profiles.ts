/** Recognises a Spring profile, such as `web,prod`, that is used without the common keys of its application. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { readConfiguration } from './read.js';

/** Returns a warning if the only prefix is a profile that has common keys. Opens a session only for a profile. */
export async function describeLoneProfile(
  open: () => Promise<ZooKeeperSession>,
  root: string,
  [prefix = '', ...others]: readonly string[],
): Promise<string | undefined> {
  const common = prefix.replace(/^([^,/]+),[^/]+/, '$1');
  if (others.length > 0 || common === prefix) return undefined;
  const session = await open();
  const { keys, denied } = await readConfiguration(session, { root, prefix: common });
  await session.close();
  if (keys.size + denied.length === 0) return undefined;
  return `The profile "${prefix}" does not include the keys of "${common}". To get both, pass both prefixes: ${String(cmd`${common} ${prefix}`)}`;
}
