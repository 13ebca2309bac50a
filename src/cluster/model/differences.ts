/**
 * Compares the user's explicit settings with those of an existing ensemble. Other settings are not compared, because
 * defaults apply only when an ensemble is created. Pure.
 */
import { firstPort } from './members.js';
import { concealOldSecrets, listReferences } from './private-values.js';
import { shownSettings, type EnsembleRecord } from './record.js';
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
  const shown = concealOldSecrets(explicit, record.ensemble).settings;
  return SETTING_KEYS.flatMap((key): SettingDifference[] => {
    if (key === 'set') return findZooCfgDifferences(explicit.set ?? {}, record);
    if (explicit[key] === undefined || isSame(key, explicit, record)) return [];
    const is = formatCurrentValue(key, record);
    return [{ setting: SETTINGS[key].flag, is, wanted: formatSetting(key, shown[key] as never) }];
  });
}

function formatCurrentValue(key: keyof Settings, record: EnsembleRecord): string {
  if (key === 'clientPort') return String(firstPort(record));
  if (key === 'image') return record.image.used;
  return formatSetting(key, shownSettings(record)[key]);
}

/** Compares zoo.cfg settings key by key. Keys that the user did not specify keep their values. */
function findZooCfgDifferences(explicit: Settings['set'], record: EnsembleRecord): SettingDifference[] {
  const current = new Map(Object.entries(record.settings.set));
  const shownCurrent = new Map(Object.entries(shownSettings(record).set));
  const shownExplicit = concealOldSecrets({ set: explicit }, record.ensemble).settings.set;
  return Object.entries(shownExplicit).flatMap(([key, desired]): SettingDifference[] => {
    // An empty value removes the key.
    if ((current.get(key) ?? '') === explicit[key]) return [];
    return [{ setting: `${SETTINGS.set.flag} ${key}`, is: shownCurrent.get(key) ?? 'none', wanted: desired }];
  });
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
  const shownOwn = shownSettings(own);
  const shownDesired = shownSettings(desired);
  const settings = settingsByChangePolicy('replace')
    .filter((key) => formatSetting(key, own.settings[key]) !== formatSetting(key, desired.settings[key]))
    .map((key) => ({
      setting: SETTINGS[key].flag,
      is: formatSetting(key, shownOwn[key]),
      wanted: formatSetting(key, shownDesired[key]),
    }));
  const zooCfg = Object.keys({ ...own.settings.set, ...desired.settings.set })
    .sort()
    .filter((key) => own.settings.set[key] !== desired.settings.set[key])
    .map((key) => ({ setting: key, is: shownOwn.set[key] ?? 'none', wanted: shownDesired.set[key] ?? 'none' }));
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
