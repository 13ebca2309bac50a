/** Formats the results of `znode find`, and its plan for a removal. */
import { formatCount } from '../../../runtime/text/plural.js';
import { urlDecodePath } from '../../../runtime/text/url-decode.js';
import type { FoundNode, KeepReason, KeptMatch, PlannedTree } from '../../../znodes/index.js';
import type { Style } from '../../terminal/style.js';
import { formatKind } from './znode.js';

export interface FindDisplay {
  readonly long: boolean;
  readonly decode: boolean;
}

const formatPath = (path: string, { decode }: FindDisplay): string => (decode ? urlDecodePath(path) : path);

/** Formats a match as its path. If it has matching lines, formats each of them as grep does. */
export function renderMatch(node: FoundNode, display: FindDisplay, style: Style): string[] {
  const path = formatPath(node.path, display);
  const heading = display.long ? [`${path}  ${style.faint(describeStat(node))}`] : [];
  if (!node.lines) return display.long ? heading : [path];
  const lines = node.lines.map(({ number, text }) => `${style.faint(`${path}:${number}:`)}${text}`);
  if (node.isBinary) lines.push(style.faint(`${path}: binary data matches`));
  if (node.hasMoreLines) lines.push(style.faint(`${path}: more lines match`));
  return [...heading, ...lines];
}

function describeStat({ stat }: FoundNode): string {
  const details = [formatCount(stat.dataLength, 'byte'), formatKind(stat)];
  if (stat.ephemeralOwner !== null) details.push(stat.ephemeralOwner);
  return details.join(', ');
}

export function renderPlannedTree({ path, nodes }: PlannedTree, display: FindDisplay, style: Style): string {
  const descendants = nodes > 1 ? `  and ${formatCount(nodes - 1, 'znode')} below it` : '';
  return `${style.bad(`- ${formatPath(path, display)}`)}${descendants}`;
}

const KEEP_REASONS: Readonly<Record<KeepReason, string>> = {
  ephemeral: 'is ephemeral',
  denied: 'may not be read',
  age: 'does not have the requested age',
  unmatched: 'does not match',
};
const MAX_LISTED_MATCHES = 10;

/** Explains why the first matches are kept, and counts the others. */
export function describeKeptMatches(kept: readonly KeptMatch[]): string[] {
  const lines = kept.slice(0, MAX_LISTED_MATCHES).map(({ path, reason, cause }) => {
    const subject = cause === path ? 'it' : `"${cause}"`;
    return `Keeping "${path}", because ${subject} ${KEEP_REASONS[reason]}`;
  });
  const omitted = kept.length - lines.length;
  return omitted > 0 ? [...lines, `Keeping ${formatCount(omitted, 'more match', 'more matches')}`] : lines;
}
