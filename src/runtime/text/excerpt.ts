/** Cuts a part out of a long text. Pure. */

const isLowSurrogate = (unit: number): boolean => unit >= 0xdc00 && unit <= 0xdfff;

/** Returns about `maxLength` characters from `start` on, with "…" wherever text is left out. */
export function excerptOf(text: string, maxLength: number, start = 0): string {
  if (text.length <= maxLength) return text;
  const atCharacter = (index: number): number => (isLowSurrogate(text.charCodeAt(index)) ? index - 1 : index);
  const from = atCharacter(Math.max(0, Math.min(start, text.length - maxLength)));
  const to = atCharacter(from + maxLength);
  const head = from > 0 ? '…' : '';
  const tail = to < text.length ? '…' : '';
  return `${head}${text.slice(from, to)}${tail}`;
}
