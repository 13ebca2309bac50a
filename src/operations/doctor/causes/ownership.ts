/** Suggests how a container's server gets its data back from another user. Pure. */
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { ServerRuntime } from '../../../servers/access/index.js';
import { findDataFolders } from '../checks/set-aside.js';
import type { ServerFacts } from '../server-facts.js';

const ROOT_USER = /^(?:root|0)?(?::|$)/;
const OFFICIAL_IMAGE_USER = 'zookeeper';

/** Returns the user as which a container runs its server. An image that starts as root may switch to any user. */
function findServerUser({ container, env }: ServerRuntime): string | undefined {
  const user = container?.user ?? '';
  if (!ROOT_USER.test(user)) return user;
  return env['ZOO_CONF_DIR'] ? OFFICIAL_IMAGE_USER : undefined;
}

/** Suggests giving the data to the user of a container. Returns undefined if that user or the folders are unknown. */
export function suggestOwnership(server: ServerFacts): Suggestion[] | undefined {
  const { runtime } = server;
  const folders = findDataFolders(server);
  const user = runtime && findServerUser(runtime);
  if (!runtime?.container || !folders || user === undefined) return undefined;
  const options = ['--volumes-from', runtime.name, '--entrypoint', 'sh', runtime.container.image];
  const repair = [cmd`chown -R ${user} ${folders}`, cmd`chmod -R u+rwX ${folders}`].join(' && ');
  const chown = cmd`docker run --rm --user 0 ${options} -c ${repair}`;
  return [advice`Unless a volume is mounted read-only, give the data to the server's user: ${chown}`];
}
