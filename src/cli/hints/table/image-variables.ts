/** Translates the variables of the official, Bitnami and Confluent images into an ensemble's flags. Pure. */
import { findAlternative, isValidInput, SETTINGS, type Settings } from '../../../cluster/index.js';
import { IMAGES, type ServerImage } from '../../../servers/images/index.js';

export interface ImageVariable {
  readonly name: string;
  readonly value: string;
}

type SettingFlag = readonly [key: keyof Settings, input: string];
type Translation = (value: string) => readonly SettingFlag[] | undefined;

const toFlag =
  (key: keyof Settings): Translation =>
  (value) => [[key, value]];

const toSetting =
  (key: string): Translation =>
  (value) => [['set', `${key}=${value}`]];

const toHeap: Translation = (mebibytes) => (/^\d+$/.test(mebibytes) ? [['heapBytes', `${mebibytes}m`]] : undefined);

const splitAtSpaces = (value: string): string[] => value.split(/\s+/).filter(Boolean);

const toSettings: Translation = (value) => splitAtSpaces(value).map((setting) => ['set', setting]);

/** Passes -Xmx as `--heap`, which also sets the memory limit. As in docker, the value replaces all earlier options. */
const toJavaFlags: Translation = (value) => {
  const options = splitAtSpaces(value);
  const heap = options.findLast((option) => option.startsWith('-Xmx'))?.slice('-Xmx'.length);
  const others = options.filter((option) => !option.startsWith('-Xmx'));
  const javaOptions: SettingFlag = ['javaOptions', others.join(' ') || 'none'];
  return heap ? [['heapBytes', heap], javaOptions] : [javaOptions];
};

/** Bitnami's image also accepts "yes" and 1. */
const toSwitch =
  (key: string): Translation =>
  (value) =>
    toSetting(key)(String(/^(yes|true|1)$/i.test(value)));

/** The members and their ports have no translation, so that a pasted variable never resizes or moves an ensemble. */
function translateSetting(key: string): Translation | undefined {
  if (key === 'tickTime') return toFlag('tickTimeMs');
  if (key === 'quorumListenOnAllIPs') return toSwitch(key);
  if (key === 'admin.enableServer')
    return (value) => (/^(no|false)$/i.test(value) ? [['adminPort', 'none']] : undefined);
  return key === 'admin.serverPort' || findAlternative(key) !== undefined ? undefined : toSetting(key);
}

type Row = readonly [name: string | undefined, translation: Translation | undefined];

function listRows({ settings, unreliableSettings, extraSettings, javaOptions, heap, logLevel }: ServerImage): Row[] {
  return [
    [javaOptions, toJavaFlags],
    [heap.name, heap.takesOptions ? undefined : toHeap],
    [extraSettings, toSettings],
    [logLevel, toFlag('logLevel')],
    ...Object.entries({ ...settings, ...unreliableSettings }).map(([key, name]): Row => [name, translateSetting(key)]),
  ];
}

function listTranslations(): Map<string, Translation> {
  const rows: Row[] = [
    ...Object.values(IMAGES).flatMap(listRows),
    ['SERVER_JVMFLAGS', toJavaFlags],
    ['ALLOW_ANONYMOUS_LOGIN', (value) => (/^(yes|true)$/i.test(value) ? [] : undefined)],
  ];
  return new Map(rows.flatMap(([name, translation]) => (name && translation ? [[name, translation]] : [])));
}

const findTranslation = (name: string): Translation | undefined => listTranslations().get(name);

export const hasTranslation = (name: string): boolean => findTranslation(name) !== undefined;

/** Values with which the translations show all flags that they can set. */
const SAMPLE_VALUES = ['1', '-Xmx1g', 'no'];

/** Returns the names of the variables that can stand for a flag, such as `--heap`. */
export function listVariablesFor(flag: string): string[] {
  const setsFlag = (translate: Translation): boolean =>
    SAMPLE_VALUES.flatMap((value) => translate(value) ?? []).some(([key]) => `--${SETTINGS[key].flag}` === flag);
  return [...listTranslations()].flatMap(([name, translate]) => (setsFlag(translate) ? name : []));
}

/** Parses the `NAME=VALUE` or `NAME` of docker's `--env`. */
export function parseImageVariable(assignment: string): ImageVariable | undefined {
  const [, name, value = ''] = /^(\w+)(?:=(.*))?$/s.exec(assignment) ?? [];
  return name === undefined ? undefined : { name, value };
}

/** Returns the flags in a variable's translation that the parser would reject. */
export function findInvalidFlags({ name, value }: ImageVariable): SettingFlag[] {
  const flags = findTranslation(name)?.(value) ?? [];
  return flags.filter(([key, input]) => !isValidInput(key, input));
}

/**
 * Returns the flags for a variable, or undefined if no flag has that meaning. An invalid value is not translated
 * either, because the parser would stop at it, and would print it.
 */
export function translateImageVariable(assignment: string): readonly string[] | undefined {
  const variable = parseImageVariable(assignment);
  if (!variable?.value || findInvalidFlags(variable).length > 0) return undefined;
  const flags = findTranslation(variable.name)?.(variable.value);
  return flags?.map(([key, input]) => `--${SETTINGS[key].flag}=${input}`);
}
