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
/** A connected client can describe itself at any time, so known sessions are looked up after this many pauses. */
const PAUSES_PER_REFRESH = 3;

/** Returns the owners by session. It returns none for a large tree, in which that could take long or block a server. */
export async function readOwners({ openLookup, signal }: FeedContext): Promise<ReadonlyMap<string, Owner>> {
  const lookup = await openLookup();
  const znodes = await countServerZnodes(lookup, signal);
  if (znodes === null || canDumpBeSlow(znodes)) return new Map();
  const { sessions } = await reportSessions({ ...lookup, warn() {} });
  return new Map(sessions.filter(({ connected }) => connected).map(({ id, owner }) => [id, owner]));
}

export class ClientNames {
  #owners: ReadonlyMap<string, Owner> = new Map();
  #updatedAtMs = -Infinity;
  #pauseMs = MIN_PAUSE_MS;

  constructor(private readonly lookUp: () => Promise<ReadonlyMap<string, Owner>>) {}

  async addTo(sessions: readonly SessionLoad[]): Promise<SessionLoad[]> {
    if (sessions.some((session) => this.#isDue(session))) await this.#update();
    return sessions.map((session) => ({ ...session, owner: this.#findOwner(session) ?? session.owner }));
  }

  #isDue(session: SessionLoad): boolean {
    const pauses = this.#findOwner(session) === undefined ? 1 : PAUSES_PER_REFRESH;
    return performance.now() >= this.#updatedAtMs + pauses * this.#pauseMs;
  }

  #findOwner({ id, address }: SessionLoad): Owner | undefined {
    const owner = this.#owners.get(id);
    return owner?.address === address ? owner : undefined;
  }

  async #update(): Promise<void> {
    const startedAtMs = performance.now();
    this.#owners = await this.lookUp().catch(
      ignoreError('The load is shown with the owners of the addresses', { fallback: this.#owners }),
    );
    this.#updatedAtMs = performance.now();
    this.#pauseMs = Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (this.#updatedAtMs - startedAtMs));
  }
}
