/**
 * Finds text in valid YAML that may have been intended as a key, but lacks the space after its colon. `port:80` is
 * probably such a mistake, and `kafka1:9092` is not. Only the keys stored in ZooKeeper can show the difference. Pure.
 */
import { KEY_WITHOUT_SPACE } from '../../../runtime/text/yaml-problems.js';
import { foldersOf, partsOf } from '../store/keys.js';

/** A value or the name of a key, as YAML has read it. */
export interface AmbiguousText {
  readonly line: number;
  readonly text: string;
  /** The names before the colons, which would be keys if a space followed. */
  readonly names: readonly string[];
}

export interface Ambiguity {
  readonly line: number;
  /** The key that the file defines as it is written, without the space. */
  readonly key: string;
  /** The keys or folders that the file would have with a space after the colon. */
  readonly intendedKeys: readonly string[];
}

/** Matches a name with a missing space after its colon: YAML reads `a:{b: 1}` as the key `a:{b`. */
export const COLON_IN_NAME = /:["'[{]/;

/** Returns the name before the colon if the line looks like a key with no space after its colon. */
export const nameWithoutSpace = (line: string): string | undefined =>
  KEY_WITHOUT_SPACE.test(line) ? /(?<![^\s:])([^\s:]+):/.exec(line)?.[1] : undefined;

/** Removes the indexes that the elements of a list add to a name. */
const withoutIndex = (part: string): string => part.replace(/\[\d+\].*/s, '');

/** Finds the keys whose name or value is one of these texts. With aliases, one text can occur in several keys. */
export function findAmbiguities(
  values: ReadonlyMap<string, Buffer | null>,
  texts: readonly AmbiguousText[],
): Ambiguity[] {
  if (texts.length === 0) return [];
  const byText = new Map(texts.map((ambiguous) => [ambiguous.text, ambiguous]));
  const byPart = new Map(
    texts.toReversed().flatMap((ambiguous) => partsOf(ambiguous.text).map((part) => [withoutIndex(part), ambiguous])),
  );
  return [...values].flatMap(([key, value]): Ambiguity[] => {
    const part = partsOf(key).find((name) => COLON_IN_NAME.test(name));
    const inName = part === undefined ? undefined : byPart.get(withoutIndex(part));
    if (inName) return [{ line: inName.line, key, intendedKeys: [key.slice(0, key.search(COLON_IN_NAME))] }];
    const inValue = byText.get(String(value));
    if (!inValue) return [];
    const parentFolders = foldersOf(key).slice(0, 1);
    const intendedKeys = parentFolders.flatMap((folder) => inValue.names.map((name) => `${folder}.${name}`));
    return [{ line: inValue.line, key, intendedKeys: [key, ...intendedKeys] }];
  });
}

/** Whether the file might have contained this stored key if the space were not missing. */
export function mayBeIntended({ intendedKeys }: Ambiguity, stored: string): boolean {
  const dotted = (key: string): string => `${key.replaceAll(/[/[]/g, '.')}.`;
  return intendedKeys.some((key) => dotted(stored).startsWith(dotted(key)));
}
