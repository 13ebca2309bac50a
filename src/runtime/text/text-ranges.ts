/**
 * Finds parts of a text, and replaces them in one step. With a chain of replacements, an earlier one could erase the
 * text that a later one looks for. Pure.
 */

export interface TextRange {
  readonly start: number;
  /** The index after the last character. */
  readonly end: number;
}

/** Returns the matches of a global pattern. If it has the flag `d` and a group `secret`, only that group counts. */
export function findMatchRanges(text: string, pattern: RegExp): TextRange[] {
  return Array.from(text.matchAll(pattern), (match): TextRange => {
    const [start, end] = match.indices?.groups?.['secret'] ?? [match.index, match.index + match[0].length];
    return { start, end };
  });
}

/** Returns the occurrences of a string that is not empty. They do not overlap. */
export function findOccurrences(text: string, part: string): TextRange[] {
  const ranges: TextRange[] = [];
  for (let start = text.indexOf(part); start >= 0; start = text.indexOf(part, start + part.length))
    ranges.push({ start, end: start + part.length });
  return ranges;
}

export const sortRanges = (ranges: readonly TextRange[]): TextRange[] =>
  ranges.toSorted((a, b) => a.start - b.start || a.end - b.end);

/** Sorts the ranges, and joins those that overlap or touch. */
export function mergeRanges(ranges: readonly TextRange[]): TextRange[] {
  const merged: { start: number; end: number }[] = [];
  for (const { start, end } of sortRanges(ranges)) {
    const last = merged.at(-1);
    if (last && start <= last.end) last.end = Math.max(last.end, end);
    else merged.push({ start, end });
  }
  return merged;
}

/** Replaces the ranges. Those that overlap or touch share one replacement. */
export function replaceRanges(text: string, ranges: readonly TextRange[], replacement: string): string {
  const keptParts: string[] = [];
  let position = 0;
  for (const { start, end } of mergeRanges(ranges)) {
    keptParts.push(text.slice(position, start));
    position = end;
  }
  keptParts.push(text.slice(position));
  return keptParts.join(replacement);
}
