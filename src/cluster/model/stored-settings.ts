/** Checks settings that were stored as JSON, in labels or in a backup, with the rules of their flags. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { hasCode } from '../../errors.js';
import { findEntryProblem } from './custom-settings.js';
import { DEFAULT_SETTINGS, formatSetting, SETTING_KEYS, SETTINGS, type Settings } from './settings.js';
import { isObject } from '../../runtime/stored-format.js';

const isValidEntry = (entry: [string, unknown]): entry is [string, string] =>
  typeof entry[1] === 'string' && findEntryProblem(entry[0], entry[1]) === undefined;

const isHostFile = (file: unknown): boolean =>
  isObject(file) && typeof file['hostPath'] === 'string' && typeof file['target'] === 'string';

/** Returns whether the flag of a setting could have produced this value. */
function isValidValue(key: keyof Settings, value: unknown): boolean {
  if (key === 'set') return isObject(value) && Object.entries(value).every(isValidEntry);
  // A host path was resolved against a folder, whose name may have characters that the flag does not accept.
  if (key === 'volume') return Array.isArray(value) && value.every(isHostFile);
  if (value === null) return DEFAULT_SETTINGS[key] === null;
  if (Array.isArray(value) !== Array.isArray(DEFAULT_SETTINGS[key]) || isObject(value)) return false;
  const text = typeof value === 'string' ? value : formatSetting(key, value as never);
  try {
    return isDeepStrictEqual(SETTINGS[key].parse(text), value);
  } catch (error) {
    if (hasCode(error, 'usage')) return false;
    throw error;
  }
}

/** Returns the first setting whose value is not valid. Missing settings have their defaults, so they are valid. */
export const findInvalidSetting = (stored: Readonly<Record<string, unknown>>): keyof Settings | undefined =>
  SETTING_KEYS.find((key) => stored[key] !== undefined && !isValidValue(key, stored[key]));

/**
 * Removes the invalid entries of zoo.cfg, which an earlier release may have copied from a backup into the labels. Such
 * an ensemble must still open.
 */
export const withoutInvalidEntries = (settings: Settings): Settings => ({
  ...settings,
  set: Object.fromEntries(Object.entries(settings.set).filter(isValidEntry)),
});
