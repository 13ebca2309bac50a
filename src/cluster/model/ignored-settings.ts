/** Settings that are in the labels of a container of the first release, but have no effect in it. Pure. */
import { javaProperties } from './custom-settings.js';
import { digestAlgorithm } from './server-settings.js';
import { type Settings } from './settings.js';

/** It wrote Java properties into zoo.cfg, knew no Java options, and hashed the super user's password with SHA-1. */
export const ignoredByFirstRelease = ({ set, javaOptions }: Settings): string[] => [
  ...javaProperties(set),
  ...(javaOptions === null ? [] : [javaOptions]),
  ...(digestAlgorithm(set) === digestAlgorithm({}) ? [] : [`${digestAlgorithm(set)} for the super user`]),
];

/** All later releases give every member this Java option. */
export const isOfFirstRelease = (env: Readonly<Record<string, string>>): boolean =>
  !(env['SERVER_JVMFLAGS'] ?? '').includes('-Djava.security.properties=');
