/** Checks whether a service has enough usable instances, for `containers resolve` and `containers wait`. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  NO_EXPLANATION,
  describeAgentWait,
  findShortage,
  hasOnlyWorkers,
  isWorker,
  noAddressError,
  selectEndpoints,
  withTags,
  type AddressedRegistration,
  type Explanation,
  type Registration,
} from '../../services/registry/index.js';
import type { Condition, ZooKeeperSession } from '../../zookeeper/index.js';
import type { Output } from '../output/output.js';
import { withExplanation, type RegistryListing } from './registry-listing.js';

/** The time between two searches for the cause during a wait, each of which inspects containers. */
const EXPLAIN_INTERVAL_MS = 2000;

export interface ResolvedInstance {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly id: string;
}

export const toResolvedInstance = ({ service, address, port, id }: AddressedRegistration): ResolvedInstance => ({
  service,
  address,
  port,
  id,
});

interface Requirement {
  readonly service: string;
  readonly minCount: number;
  readonly tags: readonly string[];
  readonly isWaiting: boolean;
  /** Whether instances without an address count. Otherwise a service that has only such instances is refused. */
  readonly countsWorkers?: boolean;
}

interface RegistryReader {
  readonly read: (session: ZooKeeperSession) => Promise<RegistryListing>;
  readonly explain: (session: ZooKeeperSession, listing: RegistryListing) => Promise<Explanation>;
  readonly output: Output;
}

export class InstanceCheck {
  readonly #requirement: Requirement;
  readonly #reader: RegistryReader;
  #explanation = NO_EXPLANATION;
  #explainedAtMs = -Infinity;

  constructor(requirement: Requirement, reader: RegistryReader) {
    this.#requirement = requirement;
    this.#reader = reader;
  }

  /** Returns the instances with the tags if enough of them are usable, and otherwise the error for the shortage. */
  async run(session: ZooKeeperSession): Promise<readonly Registration[] | ZkdError> {
    const { service, minCount, tags, countsWorkers = false } = this.#requirement;
    const listing = await this.#reader.read(session);
    const { denied } = listing;
    if (!countsWorkers && hasOnlyWorkers(listing.registrations)) throw noAddressError(service);
    const registrations = listing.registrations.filter((registration) => countsWorkers || !isWorker(registration));
    const candidates = selectEndpoints(registrations, tags);
    const hasUdp = candidates.length < withTags(registrations, tags).length;
    const shortage = findShortage(service, candidates, minCount, tags, { hasDenied: denied.length > 0, hasUdp });
    if (!shortage) return candidates;
    if (performance.now() - this.#explainedAtMs >= EXPLAIN_INTERVAL_MS) await this.#explain(session, listing);
    return withExplanation(shortage, this.#explanation);
  }

  /** Returns the condition of a wait. It is polled, because a container can become healthy without a write. */
  toCondition<T>(choose: (candidates: readonly Registration[], session: ZooKeeperSession) => Promise<T>): Condition<T> {
    const { service } = this.#requirement;
    return {
      check: async (session) => {
        const found = await this.run(session);
        return found instanceof ZkdError ? { state: found.message } : { value: await choose(found, session) };
      },
      timeoutError: (message) => {
        const error = new ZkdError('timeout', message, { details: { service }, suggestions: [cmd`zkd containers ls`] });
        return withExplanation(error, this.#explanation);
      },
    };
  }

  async #explain(session: ZooKeeperSession, listing: RegistryListing): Promise<void> {
    this.#explanation = await this.#reader.explain(session, listing);
    this.#explainedAtMs = performance.now();
    const { unregistered, startAgent } = this.#explanation;
    if (this.#requirement.isWaiting && startAgent && unregistered.length > 0)
      this.#reader.output.printWarningOnce(describeAgentWait(startAgent));
  }
}
