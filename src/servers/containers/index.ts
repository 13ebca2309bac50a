/** Finds the ZooKeeper servers that `--docker` selects on the engine. Other modules import only from this file. */
export { discoverServers, type ContainerServers, type DockerRequest } from './discover.js';
export { listServerGroups } from './list-groups.js';
export { readServer, type ContainerServer } from './read-server.js';
