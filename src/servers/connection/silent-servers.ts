/** Remembers which servers have ignored their latest probe, so that the rest of a pass need not wait for them again. */
import { hasReason, ZkdError } from '../../errors.js';
import { formatServer, hasMissedHost, type FourLetterProbe, type ServerAddress } from '../../zookeeper/index.js';

export class SilentServers {
  readonly #names = new Set<string>();

  has(server: ServerAddress): boolean {
    return this.#names.has(formatServer(server));
  }

  /** Wraps a probe so that it records its result. Every probe is still sent, so the next pass notices a return. */
  observe(probe: FourLetterProbe): FourLetterProbe {
    return async (address, word, options) => {
      const name = formatServer(address);
      // A busy server may be too slow only for the other words.
      if (word !== 'srvr') return probe(address, word, options);
      try {
        const response = await probe(address, word, options);
        this.#names.delete(name);
        return response;
      } catch (error) {
        if (hasReason(error, 'silent') || hasMissedHost(error)) this.#names.add(name);
        else if (error instanceof ZkdError) this.#names.delete(name);
        throw error;
      }
    };
  }
}
