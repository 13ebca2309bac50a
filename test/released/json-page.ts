/** Generates the manual's page about JSON documents from the types in the sources. */
import type { Fields, Shapes } from './json-shapes.js';

const TOPICS = ['cluster', 'znode', 'containers', 'lb', 'config', 'lock', 'leader', 'session'];

const INTRODUCTION = `# JSON documents

This page is generated from the source code.

Every command takes \`--json\`:

\`\`\`sh
zkd cluster status --json | jq .healthy
\`\`\`

- A command prints one document on stdout, and nothing else there. Progress and warnings go to stderr. The exit code is
  the same as without \`--json\`.
- A command that goes on, such as \`watch\`, prints one document a line.
- Commands that run a program (\`cluster exec\`, \`cluster shell\`, \`lock run\`, \`leader run\`, \`config exec\`,
  \`cluster run -- COMMAND\`, \`znode watch -- COMMAND\`) leave stdout to that program. Where there is \`--result FILE\`,
  it writes their document to a file. With \`--json\` a failure before the program starts is printed as a document.
- A later release may add fields and values, but removes none. Ignore what you do not know.

## Types

| type | meaning |
| --- | --- |
| \`string\`, \`number\`, \`boolean\`, \`null\` | as in JSON; \`null\` means that the value is not known, or that there is none |
| \`'ready'\` | exactly this string |
| \`Member\` | an object or a list of strings, described under [objects](#objects) or [values](#values) |
| \`Member[]\` | a list |
| \`{string}\` | an object with any keys, whose values are strings |
| \`{anything}\` | an object whose fields depend on the case: [failures](#failures) lists them |
| \`a \\| b\` | one of these |
| \`field?\` | the field may be missing |

Times are in UTC, such as \`2026-01-31T12:00:00.000Z\`. Names of durations end in \`Ms\` (milliseconds); sizes are in
bytes. Session and transaction ids are strings such as \`"0x1000553d0620004"\`, since they are too large for a JSON
number.

## Failures

A command that fails prints this document, whatever else it would have printed.
[Exit codes](exit-codes.md) lists the codes.`;

const inCell = (text: string): string => text.replaceAll('|', '\\|');
const fieldsOf = (fields: Fields): string =>
  Object.entries(fields)
    .map(([name, type]) => `\`${inCell(`${name}: ${type}`)}\``)
    .join('<br>');
const shapeOf = (shape: Fields | string): string =>
  typeof shape === 'string' ? `\`${inCell(shape)}\`` : fieldsOf(shape);

const table = (head: readonly [string, string], rows: readonly (readonly [string, string])[]): string =>
  [head, ['---', '---'], ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

/** Returns the page that describes what `zkd COMMAND --json` prints, for authors of scripts. */
export function jsonPage({ results, lines, details, objects, values }: Shapes): string {
  const { 'COMMAND that fails': failure = {}, ...documents } = results;
  const names = [...new Set([...Object.keys(documents), ...Object.keys(lines)])].sort();
  const topicOf = (name: string): string => TOPICS.find((topic) => name.startsWith(`${topic} `)) ?? 'others';
  const topics = [...TOPICS, 'others'].map((topic) => {
    const rows = names
      .filter((name) => topicOf(name) === topic)
      .flatMap((name) => [
        ...(documents[name] === undefined ? [] : [[`\`${name}\``, shapeOf(documents[name])] as const]),
        ...(lines[name] === undefined ? [] : [[`\`${name}\`, each line`, shapeOf(lines[name])] as const]),
      ]);
    return `## ${topic}\n\n${table(['command', 'document'], rows)}`;
  });
  const rowsOf = (shapes: Readonly<Record<string, Fields>>): (readonly [string, string])[] =>
    Object.keys(shapes)
      .sort()
      .map((name) => [`\`${name}\``, fieldsOf(shapes[name] ?? {})]);
  const lists = Object.keys(values)
    .sort()
    .map((name) => [`\`${name}\``, (values[name] ?? []).map((value) => `\`${value}\``).join(', ')] as const);
  return `${[
    INTRODUCTION,
    table(
      ['field', 'type'],
      Object.entries(failure).map(([name, type]) => [`\`${name}\``, `\`${inCell(type)}\``]),
    ),
    '`error.details` depends on `error.code`. Each field is there only where it says something:',
    table(['code', 'details'], rowsOf(details)),
    ...topics,
    '## Objects',
    table(['name', 'fields'], rowsOf(objects)),
    '## Values',
    table(['name', 'strings'], lists),
  ].join('\n\n')}\n`;
}
