/**
 * Finds settings that are in the labels of a container created by zkd's first release, but have no effect there. Pure.
 */
import { javaProperties } from './custom-settings.js';
import { digestAlgorithm } from './server-settings.js';
import { type Settings } from './settings.js';

/**
 * Returns the settings that the first release ignored. It wrote Java properties into zoo.cfg, did not support Java
 * options, and always hashed the super user's password with SHA-1.
 */
export const ignoredByFirstRelease = ({ set, javaOptions }: Settings): string[] => [
  ...javaProperties(set),
  ...(javaOptions === null ? [] : [javaOptions]),
  ...(digestAlgorithm(set) === digestAlgorithm({}) ? [] : [`${digestAlgorithm(set)} for the super user`]),
];

/**
 * Returns whether zkd's first release created a container. All later releases set `-Djava.security.properties` in every
 * member.
 */
export const isOfFirstRelease = (env: Readonly<Record<string, string>>): boolean =>
  !(env['SERVER_JVMFLAGS'] ?? '').includes('-Djava.security.properties=');
