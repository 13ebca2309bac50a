// A stamp records what a folder contains. It is written last, so that the next run repeats an interrupted step.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readOrEmpty } from './machine.js';

/** @param {string} folder */
export const stampPath = (folder) => join(folder, '.zkd-setup');

/**
 * Returns the stamp of a folder, or an empty string if it has none.
 * @param {string} folder
 */
export const readStamp = (folder) => readOrEmpty(stampPath(folder));

/**
 * @param {string} folder
 * @param {string} stamp
 */
export const writeStamp = (folder, stamp) => writeFileSync(stampPath(folder), `${stamp}\n`);
