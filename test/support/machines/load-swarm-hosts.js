// Compiles and loads swarm-hosts.ts for scripts that run without vitest.
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import { programsAsText } from '../../../.config/programs-as-text.js';

export async function loadSwarmHosts(names) {
  const input = fileURLToPath(new URL('swarm-hosts.ts', import.meta.url));
  // The output is as deep in the project as its source, so that relative paths stay valid.
  const file = fileURLToPath(new URL('../../../.cache/support/machines/swarm-hosts.js', import.meta.url));
  await build({
    input,
    platform: 'node',
    plugins: [programsAsText],
    external: /^[^./]/,
    output: { file, codeSplitting: false },
  });
  return (await import(file)).swarmHosts(names);
}
