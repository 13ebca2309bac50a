/** Session ids as people have them: in hex, or in decimal, as Solr and the AdminServer show them. Pure. */
import { formatHex } from '../../zookeeper/index.js';

/** Digits alone can be both: then hex comes first. Empty if it is neither. */
export function sessionIdCandidates(input: string): string[] {
  const hex = /^(?:0x)?0*([0-9a-f]{1,16})$/i.exec(input)?.[1];
  const isDecimal = /^-?\d{1,20}$/.test(input) && BigInt(input) < 2n ** 64n && BigInt(input) >= -(2n ** 63n);
  return [
    ...(hex ? [`0x${hex.toLowerCase()}`] : []),
    ...(isDecimal ? [formatHex(BigInt.asUintN(64, BigInt(input)))] : []),
  ];
}
