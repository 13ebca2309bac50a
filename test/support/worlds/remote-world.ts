/** An ensemble `zk` on fakes, and an empty configuration folder, which is also the working directory. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { RemoteDocument } from '../../../src/cli/render/target/remotes.js';
import { createChangeWorld } from './change-world.js';

export async function createRemoteWorld() {
  const world = await createChangeWorld();
  const folder = process.cwd();
  const file = join(folder, 'zkd', 'remotes.json');
  await writeFile('auth', 'digest:remote:secret\n');
  await writeFile('other-auth', 'digest:other:secret\n');
  return {
    ...world,
    folder,
    file,
    store: async (text: string): Promise<void> => {
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, text);
    },
    listed: async (): Promise<RemoteDocument[]> => {
      const { stdout } = await world.run('remote:ls', '--json');
      return (JSON.parse(stdout) as { remotes: RemoteDocument[] }).remotes;
    },
  };
}
