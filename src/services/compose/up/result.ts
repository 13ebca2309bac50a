/** What `compose up` has changed, or would change in a dry run. */
import type { ChangedKey } from '../../configuration/index.js';
import type { ServicePlan } from '../replicas/index.js';

export interface ServiceChange {
  readonly service: string;
  /** `run` is for a service with a lock. With `deliver` and `restart`, the containers stay. */
  readonly action: ServicePlan['action'] | 'run' | 'deliver' | 'restart';
  readonly reason: string;
  /** Whether the service is unavailable for a time, and has no rollback. */
  readonly interrupted: boolean;
  readonly plan: readonly string[];
}

export interface BalancerChange {
  readonly name: string;
  readonly service: string;
  /** The published address and port. A dry run has the current ones. */
  readonly publish: string | null;
  readonly plan: readonly string[];
}

export interface OrphanReport {
  /** The name of the service, or that of the balancer's container. */
  readonly name: string;
  readonly kind: 'service' | 'balancer';
  readonly removed: boolean;
}

export interface ProjectChanges {
  readonly keys: readonly ChangedKey[];
  readonly services: readonly ServiceChange[];
  readonly balancers: readonly BalancerChange[];
  readonly orphans: readonly OrphanReport[];
}

export function toServiceChange({ service, action, reason, isInterrupted, steps }: ServicePlan): ServiceChange {
  return { service, action, reason, interrupted: isInterrupted, plan: steps };
}

/** Adds later steps to a change. They become its action only if it has none. */
export function withSteps(
  change: ServiceChange,
  later: Pick<ServiceChange, 'action' | 'reason' | 'plan'> | undefined,
): ServiceChange {
  if (!later) return change;
  const plan = [...change.plan, ...later.plan];
  return change.action === 'none' ? { ...change, ...later, plan } : { ...change, plan };
}
