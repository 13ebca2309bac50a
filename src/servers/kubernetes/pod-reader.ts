/** Reads the pods of a workload and their events. One start of kubectl serves all pods. */
import type { Unavailable } from '../access/index.js';
import type { Kubectl } from './kubectl.js';
import type { KubeEvent, List, Pod } from './objects.js';
import { toUnavailable } from './unavailable.js';
import type { Workload } from './workload.js';

/** How long a response is reused. */
const MAX_AGE_MS = 1000;

export class PodReader {
  readonly #readPods = shareBriefly(() => this.#getPods(this.workload.pods.map(({ name }) => name)));
  /** Returns the warnings in the namespace. */
  readonly readWarnings = shareBriefly(() => this.#getWarnings());

  constructor(
    private readonly kubectl: Kubectl,
    readonly workload: Workload,
  ) {}

  /** Returns undefined if the pod does not exist. */
  async find(name: string): Promise<Pod | Unavailable | undefined> {
    // A configured member may have got its pod after the start of the command.
    const isKnown = this.workload.pods.some((pod) => pod.name === name);
    const pods = await (isKnown ? this.#readPods() : this.#getPods([name]).catch(toUnavailable));
    return 'items' in pods ? pods.items.find(({ metadata }) => metadata.name === name) : pods;
  }

  async #getPods(names: readonly string[]): Promise<List<Pod>> {
    // With names, kubectl does not need the permission to list pods, and skips the other pods of the namespace.
    const text = await this.kubectl.read(['get', 'pods', ...names, '--ignore-not-found', '--output=json']);
    if (text.trim() === '') return { items: [] };
    const found = JSON.parse(text) as List<Pod> | Pod;
    return 'items' in found ? found : { items: [found] };
  }

  async #getWarnings(): Promise<readonly KubeEvent[]> {
    return (await this.kubectl.get<List<KubeEvent>>(['events', '--field-selector=type=Warning'])).items;
  }
}

/** Returns a function whose callers share one call of `read` while that is in flight or recent. */
function shareBriefly<T>(read: () => Promise<T>): () => Promise<T | Unavailable> {
  let response: Promise<T | Unavailable> | undefined;
  let expiresAt = 0;
  return () => {
    if (response && performance.now() < expiresAt) return response;
    expiresAt = Infinity;
    response = read()
      .catch(toUnavailable)
      .finally(() => {
        expiresAt = performance.now() + MAX_AGE_MS;
      });
    return response;
  };
}
