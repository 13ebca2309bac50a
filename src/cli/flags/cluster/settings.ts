/**
 * One flag for each setting of an ensemble. The flags have no defaults: defaults apply only when an ensemble is
 * created, and omitted settings keep their values.
 */
import { boolean, custom, string } from '@oclif/core/flags';
import {
  DEFAULT_SETTINGS,
  formatSetting,
  SETTING_KEYS,
  SETTINGS,
  withAbsoluteHostPaths,
  type ExplicitSettings,
  type HelpTier,
  type Settings,
} from '../../../cluster/index.js';
import { ADVANCED_GROUP } from '../common/help-group.js';
import { repeatedValues } from '../common/repeated.js';

/** Returns the flag of a setting. It is advanced unless the setting has one of the `describedTiers`. */
function flagOf(key: keyof Settings, describedTiers: readonly HelpTier[]): object {
  const { help, isRepeated, variable, parse } = SETTINGS[key];
  const isDescribed = describedTiers.includes(help.tier);
  const common = { env: variable, ...(!isDescribed && { helpGroup: ADVANCED_GROUP }) };
  if (help.value === undefined) return boolean({ ...common, summary: help.summary, allowNo: true });
  const option = {
    ...common,
    helpValue: help.value,
    summary: `${help.summary} [default: ${help.default ?? formatSetting(key, DEFAULT_SETTINGS[key])}]`,
  };
  if (!isRepeated) return custom<unknown>({ ...option, parse: async (input) => parse(input) })();
  const check = async (input: string): Promise<string> => {
    parse(input);
    return input;
  };
  return string({ ...option, multiple: true, multipleNonGreedy: true, parse: check });
}

/**
 * Returns the flags for all settings, of which the short help describes only the essential ones. Commands read the
 * values with {@link mergeExplicitSettings}.
 */
export const settingFlags = (...withoutVariable: readonly (keyof Settings)[]): object =>
  Object.fromEntries(
    SETTING_KEYS.map((key) => [
      SETTINGS[key].flag,
      { ...flagOf(key, ['essential']), ...(withoutVariable.includes(key) && { env: undefined }) },
    ]),
  );

/** Returns the same flags for `cluster up`, whose short help also describes the common settings. */
export const upSettingFlags = (): object =>
  Object.fromEntries(SETTING_KEYS.map((key) => [SETTINGS[key].flag, flagOf(key, ['essential', 'common'])]));

/** Merges the settings: flags and variables override the file. `set` is merged key by key. */
export function mergeExplicitSettings(
  flags: Readonly<Record<string, unknown>>,
  file: ExplicitSettings,
): ExplicitSettings {
  const entries = SETTING_KEYS.flatMap((key) => {
    const { flag, parse, isRepeated } = SETTINGS[key];
    const value = flags[flag];
    if (value === undefined) return [];
    const setting = isRepeated ? parse(repeatedValues(value as string).join('\n')) : value;
    return [[key, setting] as const];
  });
  const explicit: ExplicitSettings = Object.fromEntries(entries);
  return overrideSettings(file, withAbsoluteHostPaths(explicit, '.'));
}

export const overrideSettings = (base: ExplicitSettings, override: ExplicitSettings): ExplicitSettings => ({
  ...base,
  ...override,
  ...(override.set && { set: { ...base.set, ...override.set } }),
});
