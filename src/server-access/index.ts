/** Reaches a server beyond its client port. Other modules import only from this file. */
export type { DataLocation, Listing } from './files.js';
export { findServerContainer } from './find-container.js';
export { default as READ_FACTS_SCRIPT } from './read-inside.sh';
export { ContainerShell } from './shell.js';
export { openThroughShell } from './shell-files.js';
