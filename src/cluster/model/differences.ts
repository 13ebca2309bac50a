/**
 * Compares the user's explicit settings with those of an existing ensemble. Other settings are not compared, because
 * defaults apply only when an ensemble is created. Pure.
 */
import { firstPort } from './members.js';
import type { EnsembleRecord } from './record.js';
import { formatSetting, SETTING_KEYS, SETTINGS, type ExplicitSettings, type Settings } from './settings.js';

export interface SettingDifference {
  /** The flag's name. For zoo.cfg settings it is followed by the key, as in `set snapCount`. */
  readonly setting: string;
  readonly is: string;
  readonly wanted: string;
}

/** Returns the explicit settings that differ from the record, in the order of the settings table. */
export function findDifferences(explicit: ExplicitSettings, record: EnsembleRecord): SettingDifference[] {
  return SETTING_KEYS.flatMap((key): SettingDifference[] => {
    if (key === 'set') return findZooCfgDifferences(explicit.set ?? {}, record.settings.set);
    const desired = explicit[key];
    if (desired === undefined || isSame(key, explicit, record)) return [];
    const is = formatCurrentValue(key, record);
    return [{ setting: SETTINGS[key].flag, is, wanted: formatSetting(key, desired as never) }];
  });
}

function formatCurrentValue(key: keyof Settings, record: EnsembleRecord): string {
  if (key === 'clientPort') return String(firstPort(record));
  if (key === 'image') return record.image.used;
  return formatSetting(key, record.settings[key]);
}

/** Compares zoo.cfg settings key by key. Keys that the user did not specify keep their values. */
function findZooCfgDifferences(explicit: Settings['set'], current: Settings['set']): SettingDifference[] {
  return Object.entries(explicit).flatMap(([key, desired]): SettingDifference[] => {
    const is = Object.hasOwn(current, key) ? current[key] : undefined;
    return is === desired ? [] : [{ setting: `${SETTINGS.set.flag} ${key}`, is: is ?? 'none', wanted: desired }];
  });
}

/** Returns the zoo.cfg key that differs, or undefined if the difference is in another setting. */
export function zooCfgKeyOf({ setting }: SettingDifference): string | undefined {
  const prefix = `${SETTINGS.set.flag} `;
  return setting.startsWith(prefix) ? setting.slice(prefix.length) : undefined;
}

function isSame(key: keyof ExplicitSettings, explicit: ExplicitSettings, record: EnsembleRecord): boolean {
  if (key === 'clientPort') return explicit.clientPort === 'auto' || explicit.clientPort === firstPort(record);
  // If the ensemble runs a fallback image, the user may specify either the fallback or the originally requested image
  // without causing a difference.
  if (key === 'image') return explicit.image === record.image.wanted || explicit.image === record.image.used;
  return formatSetting(key, explicit[key] as never) === formatSetting(key, record.settings[key] as never);
}
