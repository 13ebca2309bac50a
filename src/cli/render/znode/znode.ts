/** Formats znodes for people, and their data as JSON. */
import { isUtf8 } from 'node:buffer';
import { isOneLine } from '../../../runtime/text/encode-text.js';
import { excerptOf } from '../../../runtime/text/excerpt.js';
import { formatJsonText } from '../../../runtime/text/format-json-text.js';
import { formatCount } from '../../../runtime/text/plural.js';
import type { Difference, MissingParent, RemovalPlan } from '../../../znodes/index.js';
import type { Stat } from '../../../zookeeper/index.js';
import { renderFields, type Field } from '../../terminal/fields.js';
import type { Style } from '../../terminal/style.js';
import { formatMaskedAcl } from './acl.js';

export interface DataDocument {
  /** The data as text, or null if it is binary. */
  readonly data: string | null;
  /** The data in base64, or null if it is text. */
  readonly base64: string | null;
}

/** Represents data in JSON: as text if it is valid UTF-8, which is lossless, and as base64 otherwise. */
export function dataDocument(data: Buffer): DataDocument {
  return isUtf8(data) ? { data: data.toString(), base64: null } : { data: null, base64: data.toString('base64') };
}

/** Whether data can be shown on a terminal unchanged: text without control characters. */
export function isPrintable(data: Buffer): boolean {
  return isUtf8(data) && data.toString().split(/\r?\n/).every(isOneLine);
}

const MAX_SUMMARY_LENGTH = 400;

/** Formats data as one line: the start of a text, or the size of binary data. */
export function summarizeData(data: Buffer): string {
  const size = formatCount(data.length, 'byte');
  if (!isPrintable(data)) return `(binary, ${size})`;
  const text = data.toString().replace(/\r?\n$/, '');
  const excerpt = excerptOf(text, MAX_SUMMARY_LENGTH);
  const line = excerpt.replaceAll(/\r?\n/g, '\\n').replaceAll('\t', '\\t');
  // A slice would keep the whole text in memory, so copy it.
  return excerpt === text ? line : `${Buffer.from(line).toString()} (${size})`;
}

const BYTES_PER_LINE = 16;

/** Formats bytes as `hexdump -C` does: 16 per line in hex, followed by the printable characters. */
export function renderHex(data: Buffer): string[] {
  const lines: string[] = [];
  for (let offset = 0; offset < data.length; offset += BYTES_PER_LINE) {
    const bytes = [...data.subarray(offset, offset + BYTES_PER_LINE)];
    const hex = bytes
      .map((byte, index) => `${index === BYTES_PER_LINE / 2 ? ' ' : ''}${byte.toString(16).padStart(2, '0')}`)
      .join(' ');
    const text = bytes.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${offset.toString(16).padStart(8, '0')}  ${hex.padEnd(BYTES_PER_LINE * 3)}  |${text}|`);
  }
  return lines;
}

/** Formats data for reading: JSON indented, other text unchanged, everything else in hex. */
export function renderPretty(data: Buffer): string[] {
  if (!isPrintable(data)) return renderHex(data);
  const text = data.toString();
  return (formatJsonText(text) ?? text.replace(/\n$/, '')).split('\n');
}

/** Formats the kind of a node, with its time to live if it has one. */
export const formatKind = ({ kind, ttlMs }: Stat): string => (ttlMs === null ? kind : `${kind} ${ttlMs}ms`);

/** Formats the time of a node. ZooKeeper stores 0 for its built-in nodes, such as the root. */
export const formatStatTime = (time: string): string => (Date.parse(time) === 0 ? '-' : time);

/** Formats the metadata of a node, one field on each line. */
export function renderStat(stat: Stat, style: Style): string[] {
  const rows: Field[] = [
    ['kind', formatKind(stat)],
    ...(stat.ephemeralOwner === null ? [] : [['owner', stat.ephemeralOwner] as const]),
    ['version', stat.version],
    ['data', formatCount(stat.dataLength, 'byte')],
    ['children', stat.numChildren],
    ['created', `${formatStatTime(stat.ctime)} (${stat.czxid})`],
    ['modified', `${formatStatTime(stat.mtime)} (${stat.mzxid})`],
    ['children version', `${stat.cversion} (${stat.pzxid})`],
    ['acl version', stat.aversion],
  ];
  return renderFields(rows, style);
}

export function renderDifference({ path, kind, fields }: Difference, style: Style): string {
  if (kind === 'missing') return style.bad(`- ${path}`);
  return kind === 'extra' ? style.good(`+ ${path}`) : `${style.warning(`~ ${path}`)}  ${fields.join(', ')}`;
}

export function describeParent({ path, acl }: MissingParent): string {
  return `${path}  parent, empty, ACL ${formatMaskedAcl(acl)}`;
}

/** `step` tells the user to run the command that finishes the write. */
export function describeUnfinished(paths: readonly string[], step: string): string {
  const effect = 'it removes the entries once it has written everything below these znodes';
  return `These unfinished znodes may still have temporary ACL entries: ${listPaths(paths)}. ${step}: ${effect}`;
}

export function describeRemovalCount({ nodes, ephemerals }: RemovalPlan): string {
  const count = formatCount(nodes, 'znode');
  return ephemerals > 0 ? `${count}, ${ephemerals} of them ephemeral` : count;
}

const MAX_LISTED_PATHS = 10;

/** Lists the first paths, followed by the number of the remaining ones. */
export function listPaths(paths: readonly string[], count: number = paths.length): string {
  const more = count > MAX_LISTED_PATHS ? `, and ${count - MAX_LISTED_PATHS} more` : '';
  return `${paths.slice(0, MAX_LISTED_PATHS).join(', ')}${more}`;
}
