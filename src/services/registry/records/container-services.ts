/** Decides to which services a container belongs, in any state, as the agent does for a running one. Pure. */
import type { ContainerDetails } from '../../../engine/index.js';
import { labelledService, namedServices, servicesOf, type LabelledContainer, type LabelRules } from './labels.js';

/** The rules of the running agent. Without them, those of the agent that zkd suggests apply. */
export type NamingRules = Partial<Pick<LabelRules, 'advertise' | 'isExplicit'>>;

/** Gives a container that does not run the ports that it will have after its start. */
function withPorts(container: ContainerDetails): LabelledContainer {
  if (container.exposedPorts.length > 0) return container;
  const exposedPorts = container.declaredPorts.map((declared) => ({
    ...declared,
    bindings: container.configuredPorts.filter(({ containerPort }) => containerPort === declared.port),
  }));
  return { ...container, exposedPorts };
}

/**
 * Returns the services of the container's records once it is ready. If it can get no record, only a label counts,
 * because a worker or a job often shares the variables of a service.
 */
export function listServices(container: ContainerDetails, rules: NamingRules = {}): string[] {
  const { advertise = 'network', isExplicit = true } = rules;
  const { services } = servicesOf(withPorts(container), { advertise, isExplicit, tags: [], payload: 'none' });
  if (services.length > 0) return [...new Set(services.map(({ service }) => service))];
  return namedServices(withPorts(container)).filter((service) => service === labelledService(container.labels));
}

/** A container with several ports also belongs to the service that it names, to which the agent appends each port. */
export function isInstanceOf(container: ContainerDetails, service: string, rules?: NamingRules): boolean {
  const services = listServices(container, rules);
  return services.includes(service) || (services.length > 0 && namedServices(withPorts(container)).includes(service));
}
