/** Finds the pods of clients by their IP addresses. */
import type { ClientPod, Unavailable } from '../server-access/index.js';
import type { Kubectl } from './kubectl.js';

export class ClientPods {
  constructor(readonly kubectl: Kubectl) {}

  async find(_addresses: readonly string[]): Promise<ReadonlyMap<string, ClientPod> | Unavailable> {
    return new Map();
  }
}
