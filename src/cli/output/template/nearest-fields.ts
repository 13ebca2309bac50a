/** Finds the fields that the user may mean with an unknown one. Pure. */
import { findSimilarWords } from '../../../runtime/text/similar-words.js';

/** The fields of an object, or the kind of a value without fields: `value` or `list`. */
export type FieldType = string | Fields;

/** A map has the single field `*`. */
export interface Fields {
  readonly [name: string]: FieldType;
}

export const ANY_KEY = '*';

type Path = readonly string[];

const MAX_FIELDS = 3;
/** Shorter names, such as `id`, are part of too many others. */
const MIN_PART_LENGTH = 4;

/**
 * Returns the paths whose last name is nearest to that of `path`, at any depth. Docker nests other fields than zkd, so
 * `.Config.Image` finds `.container.image`. If nothing resembles the last name, an earlier one counts.
 */
export function findNearestFields(path: Path, fields: Fields): Path[] {
  const known = listPaths(fields).toSorted((a, b) => a.length - b.length);
  const names = [...new Set(known.map(lastNameOf))];
  const matches = path.toReversed().map((name) => findNearestNames(name.toLowerCase(), names));
  const nearest = matches.find(({ length }) => length > 0) ?? [];
  return nearest.flatMap((name) => known.filter((other) => lastNameOf(other) === name)).slice(0, MAX_FIELDS);
}

const lastNameOf = (path: Path): string => (path.at(-1) ?? '').toLowerCase();

function listPaths(fields: FieldType): Path[] {
  if (typeof fields === 'string' || ANY_KEY in fields) return [];
  return Object.entries(fields).flatMap(([name, type]) => [[name], ...listPaths(type).map((rest) => [name, ...rest])]);
}

function findNearestNames(name: string, names: readonly string[]): string[] {
  if (names.includes(name)) return [name];
  const overlapping = names.filter((other) => isPartOf(other, name) || isPartOf(name, other));
  const nearest = [...new Set([...findSimilarWords(name, names), ...overlapping])];
  // In `docker ps`, `.Names` is the name of the container.
  return nearest.length === 0 && name === 'names' ? names.filter((other) => other === 'container') : nearest;
}

const isPartOf = (part: string, whole: string): boolean => part.length >= MIN_PART_LENGTH && whole.includes(part);
