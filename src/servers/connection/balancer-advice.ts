/** Messages for an address that is a load balancer or a Kubernetes Service. */

export const PASS_EACH_SERVER = 'Pass the address of each server to --connect, or a name that resolves to all of them';

/** Returns the warning about a balancer. `subject` completes "zkd cannot determine ...". */
export const describeBalancer = (name: string, subject: string): string =>
  `${name} reaches a different server with each connection, so zkd cannot determine ${subject}. ${PASS_EACH_SERVER}`;
