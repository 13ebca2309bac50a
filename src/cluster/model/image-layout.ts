/** Checks whether an image has the layout of the official ZooKeeper image, which zkd needs. Pure. */
import type { ImageSummary } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { manualPage } from '../../runtime/manual.js';

const LAYOUT_REQUIREMENT =
  'zkd needs an image with the layout of the official one: it starts zkServer.sh with /conf/zoo.cfg, and keeps data in /data and /datalog';

/** The variables that identify images with a different layout. */
const VENDOR_VARIABLES: readonly (readonly [variable: string, vendor: string])[] = [
  ['BITNAMI_APP_NAME', 'Bitnami'],
  ['CUB_CLASSPATH', 'Confluent'],
  ['CONFLUENT_VERSION', 'Confluent'],
];

/** Variables of the official image that have no effect in a member, with the flag to use instead. */
const IGNORED_VARIABLES: Readonly<Record<string, string>> = {
  SERVER_JVMFLAGS: '--java-options',
  JMXPORT: '--java-options=-Dcom.sun.management.jmxremote.port=PORT',
  ZOO_CFG_EXTRA: '--set',
  ZOO_4LW_COMMANDS_WHITELIST: '--set 4lw.commands.whitelist=WORDS',
};

/** Returns a warning for each variable of an image that members do not use, or that overrides a setting. */
export function variableWarnings(reference: string, { env = {} }: ImageSummary): string[] {
  const warnings = Object.entries(IGNORED_VARIABLES)
    .filter(([variable]) => env[variable])
    .map(([variable, flag]) => `${variable} of image ${reference} has no effect in a member; use ${flag} instead`);
  if (env['JVMFLAGS']?.includes('-Xmx'))
    warnings.push(`JVMFLAGS of image ${reference} sets the heap size, which overrides --heap but not the memory limit`);
  else if (env['JVMFLAGS']?.includes('-XX:MaxRAM'))
    warnings.push(`The heap size in JVMFLAGS of image ${reference} is overridden by zkd, which sets it with --heap`);
  return warnings;
}

/**
 * Returns a warning if nothing in the image's settings mentions ZooKeeper, and null otherwise. Throws `usage` for an
 * image that is known to have another layout.
 */
export function checkLayout(reference: string, { env = {}, command = [] }: ImageSummary): string | null {
  const [, vendor] = VENDOR_VARIABLES.find(([variable]) => env[variable] !== undefined) ?? [];
  if (vendor !== undefined) {
    throw new ZkdError('usage', `Image "${reference}" has the layout of ${vendor}: ${LAYOUT_REQUIREMENT}`, {
      suggestions: [
        '--image zookeeper:3.9',
        `To keep the data of such a server, see "Import the data of another server" in ${manualPage('backup.md')}`,
      ],
      details: { image: reference, layout: vendor.toLowerCase() },
    });
  }
  const isLikelyZooKeeper = 'ZOO_CONF_DIR' in env || /zookeeper|zkServer/i.test([env['PATH'], ...command].join(' '));
  return isLikelyZooKeeper ? null : `Image ${reference} does not look like a ZooKeeper image; ${LAYOUT_REQUIREMENT}`;
}
