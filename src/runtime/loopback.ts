/** Recognises loopback host names and addresses. */

/** Java writes IPv6 addresses without `::`, and both Java and Node can map an IPv4 address to IPv6. */
const LOOPBACK = /^(localhost|(::ffff:)?127(\.\d+){1,3}|::1|(0:){7}1)$/i;

/** Whether a host name or an IP address is a loopback address. An IPv6 address may be in brackets. */
export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host.replace(/^\[(.*)\]$/, '$1'));
}
