/** Checks the documents that commands print in tests against the shapes of their types. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { findOutputDeviations, type Shapes } from './json-shapes.js';

/** Reading the types takes seconds, so `npm run test:surface` saves their shapes in this file. */
const SHAPES = JSON.parse(readFileSync(new URL('json-fields.json', import.meta.url), 'utf8')) as Shapes;

/** Fails if the output of `zkd ID --json` is not what docs/json.md describes. */
export function expectDocumentedFields(id: string, printed: string): void {
  const command = id.replaceAll(':', ' ');
  const deviations = new Set(findOutputDeviations(SHAPES, command, printed));
  if (deviations.size === 0) return;
  expect.fail(
    [
      `zkd ${command} --json does not print the documented fields:`,
      ...Array.from(deviations, (deviation) => `  ${deviation}`),
      'If you have changed the type of the document on purpose, run: npm run test:surface',
    ].join('\n'),
  );
}
