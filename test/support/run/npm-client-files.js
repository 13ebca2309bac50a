// The files of the group `npm-client` need another release of Node, so they run in a vitest of their own.
import { readFileSync } from 'node:fs';

/** @param {string} file A test file, relative to the repository. */
export const needsNpmClient = (file) =>
  /^\/\/ @module-tag npm-client$/m.test(readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8'));
