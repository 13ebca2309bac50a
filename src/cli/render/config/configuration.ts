/** Formats configuration for people: keys, differences and changes. Secret values are not shown. */
import {
  typeWithValue,
  type ChangedKey,
  type ConfigurationKey,
  type KeyDifference,
  type KeyEvent,
  type ValueType,
} from '../../../services/configuration/index.js';
import type { Style } from '../../terminal/style.js';
import type { ListView } from '../common/list.js';
import { isPrintable } from '../znode/znode.js';
import { changeLabel } from '../common/change-colours.js';
import { formatCount } from '../../../runtime/text/plural.js';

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
 * Formats one line of a diff, from ZooKeeper's point of view: `+` if applying the file would add the key, `-` if only
 * ZooKeeper has it, `~` if applying the file would change it.
 */
export function renderKey({ key, kind }: KeyDifference, style: Style): string {
  if (kind === 'missing') return style.good(`+ ${key}`);
  return kind === 'extra' ? style.bad(`- ${key}`) : style.warning(`~ ${key}`);
}

/** Formats one line of a diff like {@link renderKey}, followed by the values. */
export function renderDifference(difference: KeyDifference, isSecret: boolean, style: Style): string {
  const { kind, before, after, collection } = difference;
  const name = renderKey(difference, style);
  if (isSecret) return `${name}  ${style.faint('secret')}`;
  if (difference.hasElements) return `${name}  (${collection?.before ?? 'untyped'} -> list)`;
  if (collection) {
    const sides = [collection.before, collection.type].flatMap((type) => (type ? EMPTY_COLLECTIONS[type] : []));
    return `${name}  ${style.faint(sides.join(' -> '))}`;
  }
  if (before && after) return `${name}  ${formatTypedChange(before, after, difference.type)}`;
  const value =
    kind === 'missing' ? formatValue(after, difference.type) : formatValue(before?.value ?? null, before?.type);
  return `${name}  ${style.faint(value)}`;
}

const EMPTY_COLLECTIONS = { list: '[]', object: '{}' } as const;

const isLiteral = (type: ValueType | null | undefined): boolean => (type ?? 'string') !== 'string';

/** Formats a changed key. If the file states no type, the key keeps its own as long as the value fits. */
function formatTypedChange(before: ConfigurationKey, after: Buffer, stated: KeyDifference['type']): string {
  const type = stated === undefined && before.type ? typeWithValue(before.type, after) : stated;
  if (isLiteral(before.type) || isLiteral(type))
    return `${formatValue(before.value, before.type)} -> ${formatValue(after, type)}`;
  if (!before.value.equals(after)) return formatChange(before.value, after);
  return `${formatValue(after)}  (${before.type ?? 'untyped'} -> ${type ?? 'untyped'})`;
}

export const formatKeyCount = (count: number): string => formatCount(count, 'key');

/** Formats what has happened to a key, or what would happen. */
export function renderChangedKey({ key, action, lostType }: ChangedKey, isDryRun: boolean): string {
  const line = `${key}: ${isDryRun ? 'would be ' : ''}${action}`;
  if (lostType === undefined) return line;
  return `${line} to a string, because the value does not fit the type ${lostType}`;
}

const MAX_VALUE_LENGTH = 60;

/** Formats a value: a short text in full, and a long one as its start and its length. */
function formatValue(value: Buffer | null, type?: ValueType | null): string {
  if (value === null) return 'secret';
  if (type === 'null') return 'null';
  if (isLiteral(type) && value.length <= MAX_VALUE_LENGTH) return value.toString();
  if (isLiteral(type)) return `${value.toString('utf8', 0, MAX_VALUE_LENGTH)}... ${value.length} bytes`;
  if (!isPrintable(value)) return `${formatCount(value.length, 'byte')}, not text`;
  const text = value.toString();
  return text.length <= MAX_VALUE_LENGTH
    ? JSON.stringify(text)
    : `${JSON.stringify(text.slice(0, MAX_VALUE_LENGTH))}... ${value.length} bytes`;
}

/** Formats the old and the new value. For long texts, only the part around the first difference is shown. */
function formatChange(before: Buffer, after: Buffer): string {
  if (!isPrintable(before) || !isPrintable(after)) return `${formatValue(before)} -> ${formatValue(after)}`;
  const oldText = before.toString();
  const newText = after.toString();
  if (oldText.length <= MAX_VALUE_LENGTH && newText.length <= MAX_VALUE_LENGTH)
    return `${JSON.stringify(oldText)} -> ${JSON.stringify(newText)}`;
  let commonLength = 0;
  while (commonLength < oldText.length && oldText[commonLength] === newText[commonLength]) commonLength += 1;
  const from = Math.max(0, commonLength - MAX_VALUE_LENGTH / 3);
  const to = from + MAX_VALUE_LENGTH;
  const excerpt = (text: string): string => {
    const leading = from > 0 ? '...' : '';
    const trailing = text.length > to ? '...' : '';
    return `${leading}${JSON.stringify(text.slice(from, to))}${trailing}`;
  };
  return `${excerpt(oldText)} -> ${excerpt(newText)}  (${before.length} -> ${after.length} bytes)`;
}

export function renderKeyEvent({ type, key, time, version, dataLength }: KeyEvent, style: Style): string {
  const details = dataLength === null ? '' : `  ${formatCount(dataLength, 'byte')}, version ${version}`;
  return `${style.faint(time)} ${changeLabel(type, 8, style)} ${key}${style.faint(details)}`;
}
