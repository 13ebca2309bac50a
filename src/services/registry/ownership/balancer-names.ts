/** Finds the default name and the ensemble of a balancer, for the commands that take any container. Pure. */
import { createHash } from 'node:crypto';
import { BALANCER_LABEL } from '../../../cluster/index.js';
import type { Labels } from '../../../engine/index.js';
import { isObject, parseStoredObject } from '../../../runtime/stored-format.js';

export const BALANCER_PREFIX = 'zkd-lb-';

/**
 * Derives the default name of a balancer from a service name. Characters that are not allowed are replaced, and a
 * digest keeps the result unique.
 */
export function balancerNameOf(service: string): string {
  if (/^[\w.-]{0,63}$/.test(service)) return `${BALANCER_PREFIX}${service}`;
  const digest = createHash('sha256').update(service).digest('hex').slice(0, 8);
  const sanitized = service.replaceAll(/[^\w.-]+/g, '-').slice(0, 40);
  return `${BALANCER_PREFIX}${sanitized}-${digest}`;
}

interface EnsembleBalancer {
  readonly cluster: string;
  readonly defaultName: string;
  readonly root: string | undefined;
  readonly hasChroot: boolean;
}

/** Returns undefined unless the labels are those of a managed ensemble's balancer. */
export function readEnsembleBalancer(labels: Labels): EnsembleBalancer | undefined {
  const label = labels[BALANCER_LABEL];
  if (label === undefined) return undefined;
  const { service, registry } = parseStoredObject(label) ?? {};
  const { cluster, root, connect } = isObject(registry) ? registry : {};
  if (typeof service !== 'string' || typeof cluster !== 'string') return undefined;
  return {
    cluster,
    defaultName: balancerNameOf(service),
    root: typeof root === 'string' ? root : undefined,
    hasChroot: typeof connect === 'string' && connect.includes('/'),
  };
}
