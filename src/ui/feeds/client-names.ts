/**
 * Gives busy sessions the owners that the view of sessions shows. A measurement of the load knows only addresses, and
 * not what a client has written about itself.
 */
import type { SessionLoad } from '../../operations/top/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { countServerZnodes } from '../../servers/connection/index.js';
import { reportSessions, type Owner } from '../../servers/sessions/index.js';
import { canDumpBeSlow } from '../../zookeeper/index.js';
import type { FeedContext } from './feed.js';

/** The pause after a lookup, before a new session causes another one. */
const MIN_PAUSE_MS = 5000;
/** A slow lookup is followed by a pause of this many times its duration. */
const PAUSE_FACTOR = 20;

/** Returns the owners by session. It returns none for a large tree, in which that could take long or block a server. */
async function readOwners({ openLookup, signal }: FeedContext): Promise<ReadonlyMap<string, Owner>> {
  const lookup = await openLookup();
  const znodes = await countServerZnodes(lookup, signal);
  if (znodes === null || canDumpBeSlow(znodes)) return new Map();
  const { sessions } = await reportSessions({ ...lookup, warn() {} });
  return new Map(sessions.filter(({ connected }) => connected).map(({ id, owner }) => [id, owner]));
}

export class ClientNames {
  #owners: ReadonlyMap<string, Owner> = new Map();
  #dueAtMs = 0;

  async addTo(sessions: readonly SessionLoad[], context: FeedContext): Promise<SessionLoad[]> {
    const hasNewConnection = sessions.some((session) => this.#findOwner(session) === undefined);
    if (hasNewConnection && performance.now() >= this.#dueAtMs) await this.#update(context);
    return sessions.map((session) => ({ ...session, owner: this.#findOwner(session) ?? session.owner }));
  }

  #findOwner({ id, address }: SessionLoad): Owner | undefined {
    const owner = this.#owners.get(id);
    return owner?.address === address ? owner : undefined;
  }

  async #update(context: FeedContext): Promise<void> {
    const startedAtMs = performance.now();
    this.#owners = await readOwners(context).catch(
      ignoreError('The load is shown with the owners of the addresses', { fallback: this.#owners }),
    );
    const durationMs = performance.now() - startedAtMs;
    this.#dueAtMs = performance.now() + Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * durationMs);
  }
}
