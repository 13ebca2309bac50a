// Loads swarm-hosts.ts for scripts that run without vitest.
import { loadTypeScript } from './load-typescript.js';

export async function loadSwarmHosts(names) {
  return (await loadTypeScript('swarm-hosts')).swarmHosts(names);
}
