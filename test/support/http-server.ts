/** Builds an image from scratch that contains only the static HTTP server of http-server/server.c, and no shell. */
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { pack } from 'tar-stream';

const SOURCE = fileURLToPath(new URL('http-server/server.c', import.meta.url));
const COMPILE = ['-static', '-O2', '-s', '-Wall', '-Wextra', '-Werror', '-pthread'];
const PLAIN = ['ENTRYPOINT ["server"]', 'EXPOSE 80'];
/** The interval is short enough for tests to wait for, but no shorter, because each check starts a process. */
const CHECKED = [...PLAIN, 'HEALTHCHECK --interval=500ms --timeout=5s --retries=1 CMD ["server", "check"]'];

/**
 * Returns the reference of the image, and builds it unless it is up to date. The `checked` image has a health check,
 * which fails after `docker exec NAME server unwell` and passes again after `server well`.
 */
export async function httpServerImage(kind: 'plain' | 'checked' = 'plain'): Promise<string> {
  const changes = kind === 'plain' ? PLAIN : CHECKED;
  const key = createHash('sha256').update(JSON.stringify([await readFile(SOURCE, 'utf8'), COMPILE, changes]));
  const reference = `zkdtest/http:${key.digest('hex').slice(0, 16)}`;
  if (await hasImage(reference)) return reference;
  const { stdout: id } = await execa('docker', ['import', ...changes.flatMap((change) => ['--change', change]), '-'], {
    input: await fileSystem(),
  });
  // Two test files may build at the same time. The first image is kept.
  if (await hasImage(reference)) await execa('docker', ['rmi', id]);
  else await execa('docker', ['tag', id, reference]);
  return reference;
}

async function hasImage(reference: string): Promise<boolean> {
  return (await execa('docker', ['image', 'inspect', reference], { reject: false })).exitCode === 0;
}

/** Returns the image's files as a tar archive: the server, and a folder for the file that marks it as unhealthy. */
async function fileSystem(): Promise<Buffer> {
  const tar = pack();
  tar.entry({ name: 'tmp', type: 'directory', mode: 0o1777 });
  tar.entry({ name: 'bin', type: 'directory', mode: 0o755 });
  tar.entry({ name: 'bin/server', mode: 0o755 }, await compile());
  tar.finalize();
  const chunks: Buffer[] = [];
  for await (const chunk of tar) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

async function compile(): Promise<Buffer> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-http-server.'));
  try {
    const file = join(folder, 'server');
    const { exitCode, all } = await execa('gcc', [...COMPILE, '-o', file, SOURCE], { reject: false, all: true });
    if (exitCode !== 0)
      throw new Error(`the HTTP server does not compile; bin/setup --yes --with-tests brings what it needs\n${all}`);
    return await readFile(file);
  } finally {
    await rm(folder, { recursive: true });
  }
}
