/** The template from which Curator and Spring Cloud build an instance's URI. Pure. */
import { isIPv6 } from 'node:net';

interface UriPart {
  readonly value: string;
  readonly variable: boolean;
}

const variable = (value: string): UriPart => ({ value, variable: true });
const literal = (value: string): UriPart => ({ value, variable: false });

/** Returns Spring Cloud's default, `{scheme}://{address}:{port}`. Curator itself adds no brackets for IPv6. */
export function uriSpecOf(address: string): { readonly parts: readonly UriPart[] } {
  const before = isIPv6(address) ? '://[' : '://';
  const after = isIPv6(address) ? ']:' : ':';
  return { parts: [variable('scheme'), literal(before), variable('address'), literal(after), variable('port')] };
}
