/**
 * Describes how to undo a change of settings. Each container that a change creates has this in a label, because the
 * previous settings are stored nowhere else once the last member has been replaced. Pure.
 */
import type { Labels } from '../../engine/index.js';
import { parseStoredObject } from '../../runtime/stored-format.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatList } from '../../runtime/text/plural.js';
import { hasAlias } from './alias.js';
import { firstPort } from './members.js';
import { LABEL } from './names.js';
import { hasPrivateEntries } from './private-values.js';
import { readRecord, type EnsembleRecord } from './record.js';
import { formatSetting, SETTINGS, settingsByChangePolicy, type Settings } from './settings.js';

/** The previous values, by `SettingDifference.setting`. A value is null if it may be secret, or is a lost image. */
export type PreviousValues = Readonly<Record<string, string | null>>;

const SET_PREFIX = 'set ';
const UNDOABLE_KEYS = ['image', 'clientPort', ...settingsByChangePolicy('replace')] as const;

/** Returns the values that lead back from `to` to `from`. A conversion to TLS and a first alias cannot be undone. */
export function findPreviousValues(from: EnsembleRecord, to: EnsembleRecord): PreviousValues {
  if (from.settings.secure !== to.settings.secure || hasAlias(from.settings) !== hasAlias(to.settings)) return {};
  const before = listValues(from);
  const after = listValues(to);
  // If the tag has moved, only the id selects the previous image.
  if (from.image.used === to.image.used && from.image.id !== to.image.id) before.set('image', from.image.id);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (setting) => before.get(setting) !== after.get(setting),
  );
  const isWithheld = (setting: string): boolean =>
    setting === 'image' ? to.image.replacesDropped === from.image.id : mayBeSecret(setting, from);
  // An empty value removes a key of zoo.cfg.
  return Object.fromEntries(
    changed.map((setting) => [setting, isWithheld(setting) ? null : (before.get(setting) ?? '')]),
  );
}

/** Returns each setting in the form that its flag accepts. */
function listValues(record: EnsembleRecord): Map<string, string> {
  const { settings, image } = record;
  const format = (key: keyof Settings): string => {
    if (key === 'image') return image.used;
    if (key === 'clientPort') return String(firstPort(record));
    return settings[key] === null ? 'none' : formatSetting(key, settings[key]);
  };
  return new Map([
    ...UNDOABLE_KEYS.map((key) => [SETTINGS[key].flag, format(key)] as const),
    ...Object.entries(settings.set).map(([key, value]) => [`${SET_PREFIX}${key}`, value] as const),
  ]);
}

const keyOf = (setting: string): string | undefined =>
  setting.startsWith(SET_PREFIX) ? setting.slice(SET_PREFIX.length) : undefined;

/** Matches the switches and sizes of the JVM, and properties that are true or false. */
const HARMLESS_JAVA_OPTION = /^-(XX:[+-]\w+|(XX:\w+=|X[a-z]+)[\d.]+[kmg]?|D[\w.-]+=(true|false))$/i;

function mayBeSecret(setting: string, { settings }: EnsembleRecord): boolean {
  if (setting === SETTINGS.javaOptions.flag)
    return settings.javaOptions?.split(/\s+/).some((option) => !HARMLESS_JAVA_OPTION.test(option)) ?? false;
  const entries = Object.entries(settings.set).filter(([key]) => key === keyOf(setting));
  return hasPrivateEntries({ set: Object.fromEntries(entries) });
}

/**
 * Returns the label for a container that replaces the one with `oldLabels`. If that container has failed, its settings
 * are not worth returning to, so its own previous values are passed on. For the same reason, an undo has no undo.
 */
export function undoLabels(oldLabels: Labels, record: EnsembleRecord, hasOldFailed: boolean): Labels {
  const old = readRecord(oldLabels);
  if (!old) return {};
  const earlier = readPreviousValues(oldLabels, old);
  const current = listValues(record);
  const candidates = Object.entries({ ...findPreviousValues(old, record), ...(hasOldFailed && earlier) });
  const entries = candidates.filter(([setting]) => earlier[setting] !== (current.get(setting) ?? ''));
  if (entries.length === 0) return {};
  return { [LABEL.undo]: JSON.stringify({ revision: record.revision, values: Object.fromEntries(entries) }) };
}

/** Reads the label of a container, unless it belongs to another revision. An older zkd copies the label unchanged. */
export function readPreviousValues(labels: Labels, { revision }: EnsembleRecord): PreviousValues {
  const stored = parseStoredObject(labels[LABEL.undo] ?? '{}');
  if (stored?.['revision'] !== revision) return {};
  const entries = Object.entries(stored['values'] ?? {}).filter(isPreviousValue);
  return Object.fromEntries(entries.map(withoutSecret));
}

/** Withholds a value of `--set` that zkd 0.11.0 has stored in the label, because it did not count as a secret then. */
function withoutSecret([setting, value]: [string, string | null]): [string, string | null] {
  const isSecret = hasPrivateEntries({ set: toPreviousSet({ [setting]: value }) });
  return [setting, isSecret ? null : value];
}

function isPreviousValue(entry: [string, unknown]): entry is [string, string | null] {
  const [setting, value] = entry;
  const isKnown = keyOf(setting) !== undefined || UNDOABLE_KEYS.some((key) => SETTINGS[key].flag === setting);
  return isKnown && (value === null || typeof value === 'string');
}

/** Returns the values of `--set` among the previous values. */
export function toPreviousSet(values: PreviousValues): Settings['set'] {
  const entries = Object.entries(values).flatMap(([setting, value]) => {
    const key = keyOf(setting);
    return key === undefined || value === null ? [] : [[key, value] as const];
  });
  return Object.fromEntries(entries);
}

/** Suggests the command that restores the values, if there are any. `consent` has the flags that confirm an outage. */
export function suggestUndo(name: string, values: PreviousValues, consent: readonly string[]): Suggestion[] {
  const entries = Object.entries(values);
  if (entries.length === 0) return [];
  const flags = entries.flatMap(([setting, value]) => (value === null ? [] : formatFlag(setting, value)));
  const command = cmd`zkd cluster up ${name} ${flags} ${consent}`;
  const hidden = entries.filter(([, value]) => value === null).map(([setting]) => `--${setting}`);
  if (hidden.length === 0) return [command];
  const rebuild = values['image'] === null ? 'build the previous image again, and ' : '';
  return [advice`To undo the change, ${rebuild}add the previous value of ${formatList(hidden)} to: ${command}`];
}

function formatFlag(setting: string, value: string): string[] {
  const key = keyOf(setting);
  if (key !== undefined) return ['--set', `${key}=${value}`];
  return value.startsWith('-') ? [`--${setting}=${value}`] : [`--${setting}`, value];
}
