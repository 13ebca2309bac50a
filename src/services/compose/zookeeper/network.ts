/** Lets compose create a project's default network, so that it later accepts the network as its own. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Engine, NetworkSummary } from '../../../engine/index.js';
import { withCleanUp } from '../../../runtime/async/clean-up.js';
import { createTemporaryFolder } from '../../../runtime/temporary-folder.js';
import type { Compose, Project } from '../project/index.js';

export async function findDefaultNetwork(project: Project, engine: Engine): Promise<NetworkSummary | undefined> {
  const networks = await engine.listNetworks({ name: project.defaultNetwork });
  return networks.find(({ name }) => name === project.defaultNetwork);
}

/**
 * Compose has no command for that, and creates only the networks that a service uses. So it gets a file with the
 * network's definition and one service without replicas. `openFile` returns compose for the project with that file.
 */
export async function createDefaultNetwork(compose: Compose, openFile: (file: string) => Compose): Promise<void> {
  const text = await compose.read(['--all-resources', 'config', '--format', 'json']);
  const { networks } = JSON.parse(text) as { networks?: { default?: object } };
  const model = {
    services: { 'zkd-default-network': { image: 'none', scale: 0 } },
    networks: { default: networks?.default ?? {} },
  };
  await withCleanUp(async (defer) => {
    const folder = createTemporaryFolder('zkd-compose-');
    defer(() => rm(folder, { recursive: true, force: true }));
    const file = join(folder, 'compose.json');
    await writeFile(file, JSON.stringify(model));
    // For this file, all containers of the project are orphans, which COMPOSE_REMOVE_ORPHANS would remove.
    await openFile(file).run(['create', '--pull', 'never', '--no-build', '--remove-orphans=false']);
  });
}
