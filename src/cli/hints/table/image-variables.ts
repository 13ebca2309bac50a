/** Translates the variables of the official, Bitnami and Confluent images into an ensemble's flags. Pure. */
import { isValidInput, SETTINGS, type Settings } from '../../../cluster/index.js';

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

/**
 * The names of several variables with the same meaning are separated by spaces. Those for the members and their client
 * ports have no translation, so that a pasted variable never resizes or moves an ensemble.
 */
const TRANSLATIONS: Readonly<Record<string, Translation>> = {
  'JVMFLAGS SERVER_JVMFLAGS KAFKA_OPTS': toJavaFlags,
  'ZK_SERVER_HEAP ZOO_HEAP_SIZE': toHeap,
  ZOO_CFG_EXTRA: toSettings,
  'ZOO_LOG_LEVEL ZOOKEEPER_LOG4J_ROOT_LOGLEVEL': toFlag('logLevel'),
  'ZOO_TICK_TIME ZOOKEEPER_TICK_TIME': toFlag('tickTimeMs'),
  'ZOO_INIT_LIMIT ZOOKEEPER_INIT_LIMIT': toSetting('initLimit'),
  'ZOO_SYNC_LIMIT ZOOKEEPER_SYNC_LIMIT': toSetting('syncLimit'),
  'ZOO_MAX_CLIENT_CNXNS ZOOKEEPER_MAX_CLIENT_CNXNS': toSetting('maxClientCnxns'),
  'ZOO_MAX_SESSION_TIMEOUT ZOOKEEPER_MAX_SESSION_TIMEOUT': toSetting('maxSessionTimeout'),
  'ZOO_AUTOPURGE_PURGEINTERVAL ZOO_AUTOPURGE_INTERVAL': toSetting('autopurge.purgeInterval'),
  'ZOO_AUTOPURGE_SNAPRETAINCOUNT ZOO_AUTOPURGE_RETAIN_COUNT': toSetting('autopurge.snapRetainCount'),
  ZOO_4LW_COMMANDS_WHITELIST: toSetting('4lw.commands.whitelist'),
  'ZOO_ADMINSERVER_ENABLED ZOO_ENABLE_ADMIN_SERVER': (value) =>
    /^(no|false)$/i.test(value) ? [['adminPort', 'none']] : undefined,
  ALLOW_ANONYMOUS_LOGIN: (value) => (/^(yes|true)$/i.test(value) ? [] : undefined),
};

const findTranslation = (name: string): Translation | undefined =>
  Object.entries(TRANSLATIONS).find(([names]) => names.split(' ').includes(name))?.[1];

export const hasTranslation = (name: string): boolean => findTranslation(name) !== undefined;

/** Values with which the translations show all flags that they can set. */
const SAMPLE_VALUES = ['1', '-Xmx1g', 'no'];

/** Returns the names of the variables that can stand for a flag, such as `--heap`. */
export function listVariablesFor(flag: string): string[] {
  const setsFlag = (translate: Translation): boolean =>
    SAMPLE_VALUES.flatMap((value) => translate(value) ?? []).some(([key]) => `--${SETTINGS[key].flag}` === flag);
  return Object.entries(TRANSLATIONS).flatMap(([names, translate]) => (setsFlag(translate) ? names.split(' ') : []));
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
