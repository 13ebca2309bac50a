/**
 * Compares the user's explicit settings with those of an existing ensemble. Other settings are not compared, because
 * defaults apply only when an ensemble is created. Pure.
 */
import { firstPort } from './members.js';
import { concealOldSecrets, listReferences } from './private-values.js';
import type { EnsembleRecord } from './record.js';
import {
  formatSetting,
  SETTING_KEYS,
  SETTINGS,
  settingsByChangePolicy,
  type ExplicitSettings,
  type Settings,
} from './settings.js';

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
  return formatSetting(key, concealOldSecrets(record.settings)[key]);
}

/** Compares zoo.cfg settings key by key. Keys that the user did not specify keep their values. */
function findZooCfgDifferences(explicit: Settings['set'], current: Settings['set']): SettingDifference[] {
  return Object.entries(explicit).flatMap(([key, desired]): SettingDifference[] => {
    const is = Object.hasOwn(current, key) ? current[key] : undefined;
    // An empty value removes the key.
    if ((is ?? '') === desired) return [];
    return [{ setting: `${SETTINGS.set.flag} ${key}`, is: formatOldValue(key, is), wanted: desired }];
  });
}

function formatOldValue(key: string, value: string | undefined): string {
  if (value === undefined) return 'none';
  return concealOldSecrets({ set: { [key]: value } }).set[key] ?? value;
}

function isSame(key: keyof ExplicitSettings, explicit: ExplicitSettings, record: EnsembleRecord): boolean {
  if (key === 'clientPort') return explicit.clientPort === 'auto' || explicit.clientPort === firstPort(record);
  // If the ensemble runs a fallback image, the user may specify either the fallback or the originally requested image
  // without causing a difference.
  if (key === 'image') return explicit.image === record.image.wanted || explicit.image === record.image.used;
  return formatSetting(key, explicit[key] as never) === formatSetting(key, record.settings[key] as never);
}

/** Returns how the record in the labels of a member's container differs from the desired one, apart from security. */
export function findMemberDifferences(own: EnsembleRecord, desired: EnsembleRecord, id: number): SettingDifference[] {
  const imageNote = own.image.used === desired.image.used ? ' (another image with the same name)' : '';
  const image = { setting: 'image', is: own.image.used, wanted: `${desired.image.used}${imageNote}` };
  const port = { setting: 'port', is: String(own.ports[id]), wanted: String(desired.ports[id]) };
  const settings = settingsByChangePolicy('replace')
    .filter((key) => formatSetting(key, own.settings[key]) !== formatSetting(key, desired.settings[key]))
    .map((key) => ({
      setting: SETTINGS[key].flag,
      is: formatSetting(key, concealOldSecrets(own.settings)[key]),
      wanted: formatSetting(key, desired.settings[key]),
    }));
  const zooCfg = Object.keys({ ...own.settings.set, ...desired.settings.set })
    .sort()
    .filter((key) => own.settings.set[key] !== desired.settings.set[key])
    .map((key) => ({
      setting: key,
      is: formatOldValue(key, own.settings.set[key]),
      wanted: desired.settings.set[key] ?? 'none',
    }));
  return [
    ...(own.image.id === desired.image.id ? [] : [image]),
    ...(port.is === port.wanted ? [] : [port]),
    ...settings,
    ...zooCfg,
    ...findSecretDifferences(own, desired),
  ];
}

/** Compares the secrets in the labels of an earlier release, whose references do not change with their values. */
function findSecretDifferences(own: EnsembleRecord, desired: EnsembleRecord): SettingDifference[] {
  return listReferences(own.settings).flatMap(({ id, name }) => {
    const is = own.privateValues?.get(id);
    const expected = desired.privateValues?.get(id);
    const isChanged = is !== undefined && expected !== undefined && is !== expected;
    return isChanged ? [{ setting: name, is: 'a secret', wanted: 'another secret' }] : [];
  });
}
