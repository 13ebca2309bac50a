/** The template from which Curator and Spring Cloud build an instance's URI. Pure. */
import { isIPv6 } from 'node:net';

interface UriPart {
  readonly value: string;
  readonly variable: boolean;
}

const variable = (value: string): UriPart => ({ value, variable: true });
const literal = (value: string): UriPart => ({ value, variable: false });

/**
 * Returns Spring Cloud's default template, `{scheme}://{address}:{port}`. For an IPv6 address the template includes
 * brackets, because Curator does not add them.
 */
export function uriSpecOf(address: string): { readonly parts: readonly UriPart[] } {
  const before = isIPv6(address) ? '://[' : '://';
  const after = isIPv6(address) ? ']:' : ':';
  return { parts: [variable('scheme'), literal(before), variable('address'), literal(after), variable('port')] };
}
