/** Checks values that zkd takes from another server's configuration. Pure. */
import { hasCode } from '../../errors.js';
import { SETTINGS, type Settings } from './settings.js';

/** Returns whether the flag of a setting accepts this value. */
export function isValidInput(key: keyof Settings, input: string): boolean {
  try {
    SETTINGS[key].parse(input);
    return true;
  } catch (error) {
    if (hasCode(error, 'usage')) return false;
    throw error;
  }
}
