/**
 * Passes the settings that would not survive in zoo.cfg (see `isGarbledInZooCfg`) as Java properties. They are in an
 * argument file, because they may be secret or contain spaces. Pure.
 */
import type { FileEntry } from '../../engine/index.js';
import { formatPrivateFile } from '../model/private-values.js';
import { isMovedToProperty } from '../model/server-settings.js';
import type { Settings } from '../model/settings.js';
import { secretFile } from './files.js';
import type { ConfContents } from './read-image-conf.js';

const PROPERTIES_FILE = '/conf/zkd-properties';
/** zkServer.sh runs this script. Unlike a variable of the container, it also reaches a member that exists already. */
const JAVA_ENV = '/conf/java.env';
const USE_PROPERTIES = `if [ -s ${PROPERTIES_FILE} ]; then SERVER_JVMFLAGS="$SERVER_JVMFLAGS @${PROPERTIES_FILE}"; fi\n`;

/** Formats the argument file for settings whose secrets are revealed. It is empty if no setting needs it. */
export function formatProperties({ set }: Pick<Settings, 'set'>): string {
  const moved = Object.entries(set).filter(([key, value]) => isMovedToProperty(key, value));
  return moved.map(([key, value]) => formatPrivateFile(`-Dzookeeper.${key}=${value}`)).join('');
}

/**
 * Returns the files that a member on one engine still needs. `present` are the files in its /conf, and `planned` those
 * that are about to be written, which may include the image's own script.
 */
export function planPropertyFiles(
  settings: Pick<Settings, 'set'>,
  present: ConfContents,
  planned: readonly FileEntry[],
): FileEntry[] {
  const read = (path: string): string =>
    (planned.findLast((file) => file.path === path)?.content ?? present.get(path) ?? '').toString();
  const properties = formatProperties(settings);
  const files = read(PROPERTIES_FILE) === properties ? [] : [secretFile(PROPERTIES_FILE, properties)];
  const script = read(JAVA_ENV);
  if (properties === '' || script.includes(USE_PROPERTIES)) return files;
  return [...files, secretFile(JAVA_ENV, `${script}\n${USE_PROPERTIES}`)];
}
