/** Selects a part of a page of the manual, so that a test follows only the steps of one task. */

const FENCE = /^ *```/;
const HEADING = /^(#+) (.*)/;

/** Returns the section with this heading, including its subsections. Fails if the page has no such heading. */
export function sectionOf(markdown: string, heading: string): string {
  const section: string[] = [];
  let level: number | undefined;
  let isInCode = false;
  for (const line of markdown.split('\n')) {
    if (FENCE.test(line)) isInCode = !isInCode;
    const [, marks, title] = (isInCode ? null : HEADING.exec(line)) ?? [];
    if (level !== undefined && marks !== undefined && marks.length <= level) break;
    if (title === heading) level = marks?.length;
    if (level !== undefined) section.push(line);
  }
  if (level === undefined) throw new Error(`The page has no section "${heading}"`);
  return `${section.join('\n')}\n`;
}
