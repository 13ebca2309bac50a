/** Describes wrong server.N lines, and how to correct them. Pure. */
import type { Correction, Line, ListingServer } from './compare.js';

/** Returns a phrase such as "a:2888:3888 on zk1, zk2" for each address. */
export const describeLines = (lines: readonly Line[]): string[] => describeBy(lines, ({ address }) => address);

function describeBy(lines: readonly Line[], valueOf: (line: Line) => string): string[] {
  return [...new Set(lines.map(valueOf))].map((value) => {
    const names = lines.filter((line) => valueOf(line) === value).map(({ server }) => server.name);
    return `${value} on ${names.join(', ')}`;
  });
}

export const describeWrongLines = ({ correct, wrong }: Correction): string =>
  `server.${correct.id} is ${describeLines(wrong).join(' and ')}, but that member is at ${correct.address}`;

const memberFileOf = ({ settings, configFile }: ListingServer): string =>
  settings.get('dynamicConfigFile') ?? configFile ?? 'zoo.cfg';

/** The rest of each line has the role and the client address, which stay as they are. */
export function suggestCorrection({ correct, wrong }: Correction, sourceOf = memberFileOf): string {
  const sources = describeBy(wrong, ({ server }) => sourceOf(server)).join(' and in ');
  return `In ${sources}, change the address of server.${correct.id} to ${correct.address}`;
}
