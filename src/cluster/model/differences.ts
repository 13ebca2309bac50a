/**
 * Compares the settings the user gave with those of an existing ensemble. Settings that were not given are not
 * compared, because defaults apply only when an ensemble is created. Pure.
 */
import { firstPort } from './members.js';
import type { EnsembleRecord } from './record.js';
import { formatSetting, SETTING_KEYS, SETTINGS, type GivenSettings, type Settings } from './settings.js';

export interface SettingDifference {
  /** The flag's name. For zoo.cfg settings it is followed by the key, as in `set snapCount`. */
  readonly setting: string;
  readonly is: string;
  readonly wanted: string;
}

/** Returns the given settings that differ, in the order of the settings table. */
export function differences(given: GivenSettings, record: EnsembleRecord): SettingDifference[] {
  return SETTING_KEYS.flatMap((key): SettingDifference[] => {
    if (key === 'set') return setDifferences(given.set ?? {}, record.settings.set);
    const wanted = given[key];
    if (wanted === undefined || isSame(key, given, record)) return [];
    const is =
      key === 'clientPort'
        ? String(firstPort(record))
        : key === 'image'
          ? record.image.used
          : formatSetting(key, record.settings[key]);
    return [{ setting: SETTINGS[key].flag, is, wanted: formatSetting(key, wanted as never) }];
  });
}

/** Compares zoo.cfg settings key by key. Keys that were not given keep their values. */
function setDifferences(given: Settings['set'], living: Settings['set']): SettingDifference[] {
  return Object.entries(given).flatMap(([key, wanted]): SettingDifference[] => {
    const is = Object.hasOwn(living, key) ? living[key] : undefined;
    return is === wanted ? [] : [{ setting: `${SETTINGS.set.flag} ${key}`, is: is ?? 'none', wanted }];
  });
}

/** Returns the zoo.cfg key that differs, or undefined if the difference is in another setting. */
export function zooCfgKeyOf({ setting }: SettingDifference): string | undefined {
  const prefix = `${SETTINGS.set.flag} `;
  return setting.startsWith(prefix) ? setting.slice(prefix.length) : undefined;
}

function isSame(key: keyof GivenSettings, given: GivenSettings, record: EnsembleRecord): boolean {
  if (key === 'clientPort') return given.clientPort === 'auto' || given.clientPort === firstPort(record);
  // If the ensemble runs a fallback image, both its name and the requested one count as unchanged.
  if (key === 'image') return given.image === record.image.wanted || given.image === record.image.used;
  return formatSetting(key, given[key] as never) === formatSetting(key, record.settings[key] as never);
}
