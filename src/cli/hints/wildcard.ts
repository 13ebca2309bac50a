/** Explains that paths have no wildcards, and suggests the command that does what the user has tried. */
import { hasReason, ZkdError } from '../../errors.js';
import { escapeRegExp } from '../../runtime/text/escape-regexp.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { nodeName, parentPath } from '../../zookeeper/index.js';

export interface Wildcard {
  readonly parent: string;
  /** The flags of `znode find` that select the same children of the parent. */
  readonly conditions: readonly string[];
}

export const hasWildcard = (path: string): boolean => /[*?]/.test(path);

/** Adds a suggestion to the error if the znode does not exist and the last name in its path has a wildcard. */
export function explainWildcard(error: unknown, path: string, suggest: (wildcard: Wildcard) => Suggestion): unknown {
  const parent = parentPath(path);
  const name = nodeName(path);
  if (!(error instanceof ZkdError) || !hasReason(error, 'no-node')) return error;
  if (parent === null || !hasWildcard(name) || hasWildcard(parent)) return error;
  const conditions = ['--depth', '1', '--name', toNamePattern(name)];
  return error.with({
    suggestions: [advice`Paths have no wildcards. Instead, run: ${suggest({ parent, conditions })}`],
  });
}

export const findWildcard = ({ parent, conditions }: Wildcard, ...flags: string[]): Suggestion =>
  cmd`zkd znode find ${parent} ${conditions} ${flags}`;

export const toNamePattern = (name: string): string => `^${Array.from(name, toPattern).join('')}$`;

function toPattern(character: string): string {
  if (character === '*') return '.*';
  return character === '?' ? '.' : escapeRegExp(character);
}
