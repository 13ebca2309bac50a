/** Puts the images of the pods into the node, which cannot pull any. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import { pack } from 'tar-stream';
import { IMAGE } from '../../images.js';

/** The image of the container that holds the namespaces of a pod. */
export const PAUSE_IMAGE = 'docker.io/zkdtest/pause:1';
const PAUSE_SOURCE = '#include <unistd.h>\nint main(void) { for (;;) pause(); }\n';

const importArgs = (container: string): string[] => [
  'exec',
  '--interactive',
  container,
  'ctr',
  '--namespace',
  'k8s.io',
  'images',
  'import',
  '-',
];

/** Imports the image under test and the pause image. `folder` is for temporary files. */
export async function loadImages(container: string, folder: string): Promise<void> {
  await Promise.all([
    loadImage(container, IMAGE),
    buildPauseImage(join(folder, `${container}.pause`)).then((input) =>
      execa('docker', importArgs(container), { input }),
    ),
  ]);
}

/** Copies an image of this machine's engine into the node. */
export async function loadImage(container: string, image: string): Promise<void> {
  await execa('docker', ['save', image], { buffer: { stdout: false } }).pipe('docker', importArgs(container));
}

/** Returns the image in the format of `docker save`. `program` is the path for the compiled program. */
async function buildPauseImage(program: string): Promise<Buffer> {
  await execa('gcc', ['-static', '-Os', '-o', program, '-x', 'c', '-'], { input: PAUSE_SOURCE });
  const layer = await archive({ pause: await readFile(program) });
  const config = {
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    config: { Entrypoint: ['/pause'] },
    rootfs: { type: 'layers', diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`] },
  };
  const manifest = [{ Config: 'config.json', RepoTags: [PAUSE_IMAGE], Layers: ['layer.tar'] }];
  return archive({
    'layer.tar': layer,
    'config.json': JSON.stringify(config),
    'manifest.json': JSON.stringify(manifest),
  });
}

function archive(files: Readonly<Record<string, string | Buffer>>): Promise<Buffer> {
  const tar = pack();
  for (const [name, content] of Object.entries(files)) tar.entry({ name, mode: 0o755 }, content);
  tar.finalize();
  return buffer(tar);
}
