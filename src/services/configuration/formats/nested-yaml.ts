/** Recognizes nested YAML in a file that should have one key on each line. Pure. */

const WITHOUT_CONTENT = /^\s*([#!]|---\s*$|$)/;
const ASSIGNMENT = /^\s*(export\s+)?[^\s:=]+\s*=/;
/** A key without a value. It may have an anchor or a comment. */
const PARENT_KEY = /^\s*[^\s:]+:(\s+&\S+)?(\s+#.*|\s*)$/;
/** A key whose value is the block of text below it. */
const BLOCK_KEY = /^\s*[^\s:]+:\s+[|>][\d+-]{0,2}(\s+#.*|\s*)$/;
const LIST_ITEM = /^\s*-(\s|$)/;

const indentationOf = (line: string): number => line.search(/\S/);

function startsNesting(line: string, nextLine: string): boolean {
  const isNextIndented = indentationOf(nextLine) > indentationOf(line);
  if (BLOCK_KEY.test(line)) return isNextIndented;
  if (!PARENT_KEY.test(line)) return false;
  return LIST_ITEM.test(nextLine) || (isNextIndented && !ASSIGNMENT.test(nextLine));
}

/**
 * Returns the number of the line on which the nesting starts, if there is one. The search ends at the first
 * `NAME=VALUE`, which shows that the file is not YAML, and whose value may contain YAML.
 */
export function findNestedYamlLine(text: string): number | undefined {
  const allLines = text.split('\n').map((content, index) => ({ content, number: index + 1 }));
  const lines = allLines.filter(({ content }) => !WITHOUT_CONTENT.test(content));
  const [first] = lines;
  if (first?.content.trimStart().startsWith('{')) return first.number;
  for (const [index, { content, number }] of lines.entries()) {
    if (ASSIGNMENT.test(content)) return undefined;
    if (startsNesting(content, lines[index + 1]?.content ?? '')) return number;
  }
  return undefined;
}
