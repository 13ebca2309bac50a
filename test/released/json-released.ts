/** The frozen shapes of the JSON documents, and the check of the documents that commands print in tests. */
import { readFileSync } from 'node:fs';
import { findOutputDeviations, type Shapes } from './json-shapes.js';
import { RELEASES } from './releases.js';
import { expectNoBreaks } from './surface-breaks.js';

export const RELEASED_JSON = RELEASES.map((release) => {
  const file = `${release}/json-fields.json`;
  return { release, file, shapes: JSON.parse(readFileSync(new URL(file, import.meta.url), 'utf8')) as Shapes };
});

/** Fails if the output of `zkd ID --json` does not match the released shapes. */
export function expectReleasedFields(id: string, printed: string): void {
  const command = id.replaceAll(':', ' ');
  for (const { file, shapes } of RELEASED_JSON) {
    const breaks = findOutputDeviations(shapes, command, printed).map((what) => `zkd ${command} --json: ${what}`);
    expectNoBreaks([...new Set(breaks)], file);
  }
}
