/** Formats configuration for people: keys, differences and changes. Secret values are not shown. */
import type { ChangedKey, ConfigurationKey, KeyDifference, KeyEvent } from '../../configuration/index.js';
import type { Style } from '../terminal/style.js';
import type { ListView } from './list.js';
import { isPrintable } from './znode.js';
import { changeLabel } from './change-colours.js';

export const keyList: ListView<ConfigurationKey> = {
  name: ({ key }) => key,
  columns: [
    { title: 'KEY', cell: ({ key }) => key },
    { title: 'VERSION', cell: ({ version }) => String(version) },
    { title: 'SIZE', cell: ({ value }) => String(value.length) },
    { title: 'MODIFIED', cell: ({ mtime }) => mtime },
    { title: 'ZNODE', wide: true, cell: ({ path }) => path },
  ],
};

/**
 * One line of a diff, from ZooKeeper's point of view: `+` if applying the file would add the key, `-` if only ZooKeeper
 * has it, `~` if applying the file would change it.
 */
export function renderKey({ key, kind }: KeyDifference, style: Style): string {
  if (kind === 'missing') return style.good(`+ ${key}`);
  return kind === 'extra' ? style.bad(`- ${key}`) : style.warning(`~ ${key}`);
}

/** The same line with the values. */
export function renderDifference(difference: KeyDifference, isSecret: boolean, style: Style): string {
  const { kind, before, after } = difference;
  const name = renderKey(difference, style);
  if (isSecret) return `${name}  ${style.faint('secret')}`;
  if (kind === 'changed') return `${name}  ${changeWords(before?.value ?? Buffer.alloc(0), after ?? Buffer.alloc(0))}`;
  return `${name}  ${style.faint(valueWords(kind === 'missing' ? after : (before?.value ?? null)))}`;
}

export const formatKeyCount = (count: number): string => `${count} ${count === 1 ? 'key' : 'keys'}`;

/** Formats what has happened to a key, or what would happen. */
export const renderChangedKey = ({ key, action }: ChangedKey, isDryRun: boolean): string =>
  `${key}: ${isDryRun ? 'would be ' : ''}${action}`;

const MOST = 60;

/** Returns a short text completely, and otherwise its beginning and its length. */
function valueWords(value: Buffer | null): string {
  if (value === null) return 'secret';
  if (!isPrintable(value)) return `${value.length} bytes, no text`;
  const text = value.toString();
  return text.length <= MOST ? JSON.stringify(text) : `${JSON.stringify(text.slice(0, MOST))}... ${value.length} bytes`;
}

/** For long texts, returns the lines around the first difference. */
function changeWords(before: Buffer, after: Buffer): string {
  if (!isPrintable(before) || !isPrintable(after)) return `${valueWords(before)} -> ${valueWords(after)}`;
  const old = before.toString();
  const now = after.toString();
  if (old.length <= MOST && now.length <= MOST) return `${JSON.stringify(old)} -> ${JSON.stringify(now)}`;
  let same = 0;
  while (same < old.length && old[same] === now[same]) same += 1;
  const from = Math.max(0, same - MOST / 3);
  const part = (text: string): string =>
    `${from > 0 ? '...' : ''}${JSON.stringify(text.slice(from, from + MOST))}${text.length > from + MOST ? '...' : ''}`;
  return `${part(old)} -> ${part(now)}  (${before.length} -> ${after.length} bytes)`;
}

export function renderKeyEvent({ type, key, time, version, dataLength }: KeyEvent, style: Style): string {
  const what = version === null ? '' : `  ${dataLength} bytes, version ${version}`;
  return `${style.faint(time)} ${changeLabel(type, 8, style)} ${key}${style.faint(what)}`;
}
