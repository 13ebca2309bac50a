/** Finds the ZooKeeper servers that `--docker` selects on the engine. Other modules import only from this file. */
export type { ContainerServer } from './container-server.js';
export { discoverServers, type ContainerServers, type DockerRequest } from './discover.js';
export { listServerGroups } from './list-groups.js';
export { findProjectEnsemble } from './project-ensemble.js';
export { readServer } from './read-server.js';
