/** The data that templates use. */
import type { Configuration } from '../store/read.js';

/** An instance of a service. */
export interface ServiceInstance {
  readonly id: string;
  readonly address: string;
  readonly port: number | null;
  readonly tags: readonly string[];
  readonly metadata: Readonly<Record<string, string>>;
  /** Templates get only the usable instances, but the others also decide whether the service uses TCP. */
  readonly usable: boolean;
}

export interface Sources {
  readonly configuration: Configuration;
  /** The instances with a valid record by service, sorted by id. */
  readonly services: ReadonlyMap<string, readonly ServiceInstance[]>;
  /** The root of the registry, and the paths of its services and instances that are not readable. */
  readonly registry: { readonly root: string; readonly denied: readonly string[] };
  readonly env: Readonly<Record<string, string | undefined>>;
}
