/** Recognises loopback host names and addresses. */

/**
 * Matches loopback hosts. It includes `0:0:0:0:0:0:0:1`, as Java writes `::1`, and IPv4 addresses that Java or Node has
 * mapped to IPv6.
 */
const LOOPBACK = /^(localhost|(::ffff:)?127(\.\d+){1,3}|::1|(0:){7}1)$/i;

/** Whether a host name or an IP address is a loopback address. An IPv6 address may be in brackets. */
export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host.replace(/^\[(.*)\]$/, '$1'));
}
