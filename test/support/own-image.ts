/** Images that users derive from ZooKeeper's, with files of their own in /conf. */
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import { pack } from 'tar-stream';
import { docker, IMAGE, type Ensembles } from './scenario.js';

/** Builds an image with these files, which only root can read there. It is removed after the test file. */
export async function buildOwnImage(ensembles: Ensembles, files: Readonly<Record<string, string>>): Promise<string> {
  const name = ensembles.name();
  const archive = pack();
  for (const [path, content] of Object.entries(files)) archive.entry({ name: path, mode: 0o600 }, content);
  archive.finalize();
  await docker('create', '--name', `${name}-model`, IMAGE);
  await execa('docker', ['cp', '-', `${name}-model:/conf`], { input: await buffer(archive) });
  await docker('commit', `${name}-model`, `zkdtest/own:${name}`);
  await docker('rm', '--volumes', `${name}-model`);
  ensembles.defer(async () => {
    await ensembles.removeAll();
    await docker('rmi', `zkdtest/own:${name}`);
  });
  return `zkdtest/own:${name}`;
}
