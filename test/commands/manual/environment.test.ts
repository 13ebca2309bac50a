/** The reference lists every variable of zkd, and none that is gone. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { readManual } from '../../support/scenarios/manual-section.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
/** The files that describe the variables, and would therefore confirm any name. */
const DESCRIPTIONS = /^src\/cli\/help\/(variables|environment)\.ts$/;
/** The sources have these names, but zkd neither reads nor sets them. */
const OTHER_NAMES = [
  // A constant.
  'ZKD_USER',
  // A variable of CI jobs, which zkd must not report as a mistake.
  'ZKD_VERSION',
  // Runbooks unset these, because the release that runs them may read them.
  'ZKD_FROM_DIR',
  'ZKD_FROM_VOLUME',
];

const findVariables = (text: string): string[] => text.match(/\bZKD_[A-Z\d_]+/g) ?? [];

function findUsedVariables(): Set<string> {
  // The manifest has the variables whose names are computed from those of their flags.
  const entries = globSync(['src/**', 'bin/**', 'oclif.manifest.json'], { cwd: ROOT, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  const sources = files.filter((file) => !DESCRIPTIONS.test(file.slice(ROOT.length)));
  const names = sources.flatMap((file) => findVariables(readFileSync(file, 'utf8')));
  return new Set(names).difference(new Set(OTHER_NAMES));
}

const used = findUsedVariables();
const firstCells = readManual('docs/reference/environment.md').match(/^\| `[^|]*/gm) ?? [];
const listed = new Set(firstCells.flatMap(findVariables));

it('every variable that src or bin reads or sets has a row', () => {
  expect([...used.difference(listed)]).toEqual([]);
});

it('every row has a variable that src or bin reads or sets', () => {
  expect([...listed.difference(used)]).toEqual([]);
});
