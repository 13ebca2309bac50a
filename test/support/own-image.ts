/** Images that users derive from another one, with files and settings of their own. */
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import { pack } from 'tar-stream';
import { docker, IMAGE, type Ensembles } from './scenario.js';

interface Derivation {
  readonly from: string;
  /** Lines of a Dockerfile. */
  readonly changes?: readonly string[];
  /** The contents by path. */
  readonly files?: Readonly<Record<string, string>>;
  readonly folder?: string;
  readonly mode?: number;
}

/** Builds an image, which is removed after the test file. */
export async function deriveImage(ensembles: Ensembles, derivation: Derivation): Promise<string> {
  const { from, changes = [], files = {}, folder = '/', mode = 0o755 } = derivation;
  const name = ensembles.name();
  const archive = pack();
  for (const [path, content] of Object.entries(files)) archive.entry({ name: path, mode }, content);
  archive.finalize();
  await docker('create', '--name', `${name}-model`, from);
  await execa('docker', ['cp', '-', `${name}-model:${folder}`], { input: await buffer(archive) });
  await docker('commit', ...changes.flatMap((change) => ['--change', change]), `${name}-model`, `zkdtest/own:${name}`);
  await docker('rm', '--volumes', `${name}-model`);
  ensembles.defer(async () => {
    await ensembles.removeAll();
    await docker('rmi', `zkdtest/own:${name}`);
  });
  return `zkdtest/own:${name}`;
}

/** Builds ZooKeeper's image with these files in /conf, which only root can read there. */
export const buildOwnImage = (ensembles: Ensembles, files: Readonly<Record<string, string>>): Promise<string> =>
  deriveImage(ensembles, { from: IMAGE, files, folder: '/conf', mode: 0o600 });
