/** Translates the variables of the official, Bitnami and Confluent images into an ensemble's flags. Pure. */

type Translation = (value: string) => readonly string[] | undefined;

const toFlag =
  (flag: string): Translation =>
  (value) => [`${flag}=${value}`];

const toSetting =
  (key: string): Translation =>
  (value) => [`--set=${key}=${value}`];

const toHeap: Translation = (mebibytes) => (/^\d+$/.test(mebibytes) ? [`--heap=${mebibytes}m`] : undefined);

const splitAtSpaces = (value: string): string[] => value.split(/\s+/).filter(Boolean);

const toSettings: Translation = (value) => splitAtSpaces(value).map((setting) => `--set=${setting}`);

/** Passes -Xmx as `--heap`, which also sets the memory limit. As in docker, the value replaces all earlier options. */
const toJavaFlags: Translation = (value) => {
  const options = splitAtSpaces(value);
  const heap = options.findLast((option) => option.startsWith('-Xmx'))?.slice('-Xmx'.length);
  const others = options.filter((option) => !option.startsWith('-Xmx'));
  return [...(heap ? [`--heap=${heap}`] : []), `--java-options=${others.join(' ') || 'none'}`];
};

/** The names of several variables with the same meaning are separated by spaces. */
const TRANSLATIONS: Readonly<Record<string, Translation>> = {
  'JVMFLAGS SERVER_JVMFLAGS KAFKA_OPTS': toJavaFlags,
  'ZK_SERVER_HEAP ZOO_HEAP_SIZE': toHeap,
  ZOO_CFG_EXTRA: toSettings,
  'ZOO_LOG_LEVEL ZOOKEEPER_LOG4J_ROOT_LOGLEVEL': toFlag('--log-level'),
  'ZOO_TICK_TIME ZOOKEEPER_TICK_TIME': toFlag('--tick-time'),
  'ZOO_INIT_LIMIT ZOOKEEPER_INIT_LIMIT': toSetting('initLimit'),
  'ZOO_SYNC_LIMIT ZOOKEEPER_SYNC_LIMIT': toSetting('syncLimit'),
  'ZOO_MAX_CLIENT_CNXNS ZOOKEEPER_MAX_CLIENT_CNXNS': toSetting('maxClientCnxns'),
  'ZOO_MAX_SESSION_TIMEOUT ZOOKEEPER_MAX_SESSION_TIMEOUT': toSetting('maxSessionTimeout'),
  'ZOO_AUTOPURGE_PURGEINTERVAL ZOO_AUTOPURGE_INTERVAL': toSetting('autopurge.purgeInterval'),
  'ZOO_AUTOPURGE_SNAPRETAINCOUNT ZOO_AUTOPURGE_RETAIN_COUNT': toSetting('autopurge.snapRetainCount'),
  ZOO_4LW_COMMANDS_WHITELIST: toSetting('4lw.commands.whitelist'),
  'ZOO_ADMINSERVER_ENABLED ZOO_ENABLE_ADMIN_SERVER': (value) =>
    /^(no|false)$/i.test(value) ? ['--admin-port=none'] : undefined,
  ALLOW_ANONYMOUS_LOGIN: (value) => (/^(yes|true)$/i.test(value) ? [] : undefined),
};

/** Returns the flags for the `NAME=VALUE` of docker's `--env`, or undefined if no flag has that meaning. */
export function translateImageVariable(assignment: string): readonly string[] | undefined {
  const [, name = '', value = ''] = /^(\w+)=(.+)$/s.exec(assignment) ?? [];
  const [, translate] = Object.entries(TRANSLATIONS).find(([names]) => names.split(' ').includes(name)) ?? [];
  return translate?.(value);
}
