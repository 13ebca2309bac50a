/** Finds the pods of clients by their IP addresses. */
import { hasReason } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { isLoopback } from '../../runtime/loopback.js';
import type { ClientPods, PodAtAddress, Unavailable } from '../access/index.js';
import type { Kubectl } from './kubectl.js';
import { toUnavailable } from './unavailable.js';

/** Up to this many addresses are queried one by one. For more, a single list of all running pods is cheaper. */
const MAX_SINGLE_QUERIES = 4;
const CACHE_MS = 10_000;
/** A finished pod keeps its address in its status, although another pod may have it by now. */
const RUNNING = 'status.phase=Running';
const FIELDS = [
  '.metadata.namespace',
  '.metadata.name',
  '.status.startTime',
  '.spec.hostNetwork',
  '.status.podIPs[*].ip',
  '.spec.hostname',
];
const OUTPUT = `--output=jsonpath={range .items[*]}${FIELDS.map((field) => `{${field}}`).join('{"\\t"}')}{"\\n"}{end}`;

export class ClientPodFinder {
  /** Concurrent lookups wait for each other, so that the later one finds its addresses in the cache. */
  readonly #lookups = new WorkPool(1);
  readonly #cache = new Map<string, PodAtAddress | undefined>();
  #cachedAtMs = -Infinity;
  /** Set if only the ZooKeeper's own namespace may be listed. */
  #limitation: string | undefined;

  constructor(private readonly kubectl: Kubectl) {}

  find(addresses: readonly string[]): Promise<ClientPods | Unavailable> {
    return this.#lookups.run(() => this.#find(addresses).catch(toUnavailable));
  }

  async #find(addresses: readonly string[]): Promise<ClientPods> {
    if (performance.now() > this.#cachedAtMs + CACHE_MS) {
      this.#cache.clear();
      this.#cachedAtMs = performance.now();
    }
    const missing = addresses.filter((address) => !isLoopback(address) && !this.#cache.has(address));
    const found = await this.#query(missing);
    for (const address of missing) this.#cache.set(address, found.get(canonical(address)));
    const pods = new Map<string, PodAtAddress>();
    for (const address of addresses) {
      const pod = this.#cache.get(address);
      if (pod) pods.set(address, pod);
    }
    return { pods, limitation: this.#limitation };
  }

  async #query(addresses: readonly string[]): Promise<Map<string, PodAtAddress>> {
    // The selector matches only the first address of a pod, which is rarely the IPv6 one.
    const isFew = addresses.length <= MAX_SINGLE_QUERIES && !addresses.some((address) => address.includes(':'));
    const selectors = isFew ? addresses.map((address) => `${RUNNING},status.podIP=${address}`) : [RUNNING];
    const lists = await Promise.all(selectors.map((selector) => this.#list(selector)));
    return new Map(lists.join('').split('\n').flatMap(parsePod));
  }

  async #list(selector: string): Promise<string> {
    const args = ['get', 'pods', `--field-selector=${selector}`, OUTPUT];
    if (this.#limitation !== undefined) return this.kubectl.read(args);
    try {
      return await this.kubectl.read([...args, '--all-namespaces']);
    } catch (error) {
      if (!hasReason(error, 'kube-forbidden')) throw error;
      this.#limitation = `only namespace "${this.kubectl.scope.namespace}" was searched, because you may not list pods in all namespaces`;
      return this.kubectl.read(args);
    }
  }
}

/** Returns the pod of a line by each of its addresses. A pod on the host's network has none of its own. */
function parsePod(line: string): [string, PodAtAddress][] {
  const [namespace = '', name = '', startTime = '', hostNetwork, addresses = '', hostname] = line.split('\t');
  if (hostNetwork === 'true' || addresses === '') return [];
  const pod = { namespace, name, hostname: hostname || toHostname(name), startedAtMs: Date.parse(startTime) };
  return addresses.split(' ').map((address) => [canonical(address), pod]);
}

/** Shortens a pod's name to a DNS label, as the kubelet does. */
const toHostname = (name: string): string => name.slice(0, 63).replace(/(?<![-.])[-.]+$/, '');

/** Java writes an IPv6 address in full, and Kubernetes shortens it. */
function canonical(address: string): string {
  return URL.parse(`http://[${address}]`)?.hostname ?? address;
}
