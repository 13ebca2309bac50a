/**
 * Finds text in valid YAML that may have been meant as a key. `port:80` lacks a space, `kafka1:9092` does not, and only
 * the stored keys can tell the difference. Pure.
 */
import { KEY_WITHOUT_SPACE } from '../../runtime/text/yaml-problems.js';
import { foldersOf, partsOf } from '../store/keys.js';

/** A value or the name of a key, as YAML has read it. */
export interface AmbiguousText {
  readonly line: number;
  readonly text: string;
  /** What stands before the colons. */
  readonly names: readonly string[];
}

export interface Ambiguity {
  readonly line: number;
  /** The key that the file has. */
  readonly key: string;
  /** The keys or folders that it would have with a space. */
  readonly intendedKeys: readonly string[];
}

/** `a:{b: 1}` is the key `a:{b`. */
export const COLON_IN_NAME = /:["'[{]/;

/** Returns the name before the colon if the line looks like a key without its space. */
export const nameWithoutSpace = (line: string): string | undefined =>
  KEY_WITHOUT_SPACE.test(line) ? /([^\s:]+):/.exec(line)?.[1] : undefined;

/** Finds the keys that have these texts. With aliases there can be several for each. */
export function findAmbiguities(
  values: ReadonlyMap<string, Buffer | null>,
  texts: readonly AmbiguousText[],
): Ambiguity[] {
  if (texts.length === 0) return [];
  const byText = new Map(texts.map((ambiguous) => [ambiguous.text, ambiguous]));
  return [...values].flatMap(([key, value]): Ambiguity[] => {
    const part = partsOf(key).find((name) => COLON_IN_NAME.test(name));
    const inName = part === undefined ? undefined : texts.find(({ text }) => text.includes(part));
    if (inName) return [{ line: inName.line, key, intendedKeys: [key.slice(0, key.search(COLON_IN_NAME))] }];
    const inValue = byText.get(String(value));
    if (!inValue) return [];
    const parentFolders = foldersOf(key).slice(0, 1);
    const intendedKeys = parentFolders.flatMap((folder) => inValue.names.map((name) => `${folder}.${name}`));
    return [{ line: inValue.line, key, intendedKeys: [key, ...intendedKeys] }];
  });
}

/** Whether a stored key may be missing in the file only because a space is. */
export function mayBeIntended({ intendedKeys }: Ambiguity, stored: string): boolean {
  const dotted = (key: string): string => `${key.replaceAll(/[/[]/g, '.')}.`;
  return intendedKeys.some((key) => dotted(stored).startsWith(dotted(key)));
}
