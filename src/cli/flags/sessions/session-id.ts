/** Parses session ids in hex, or in decimal, as Solr and the AdminServer show them. Pure. */
import { formatHex } from '../../../zookeeper/index.js';

/**
 * Returns the session ids that the input can mean, or an empty list if it is invalid. Digits alone can be hex or
 * decimal; the hex reading comes first.
 */
export function sessionIdCandidates(input: string): string[] {
  const hex = /^(?:0x)?0*([0-9a-f]{1,16})$/i.exec(input)?.[1];
  const isDecimal = /^-?\d{1,20}$/.test(input) && BigInt(input) < 2n ** 64n && BigInt(input) >= -(2n ** 63n);
  return [...(hex ? [`0x${hex.toLowerCase()}`] : []), ...(isDecimal ? [formatHex(BigInt(input))] : [])];
}
