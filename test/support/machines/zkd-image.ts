/** Builds the container image of zkd under a test-specific name, because the user may have a `zkd:latest`. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { beforeAll } from 'vitest';
import { docker } from '../scenario.js';

const BUILD = fileURLToPath(new URL('../../../bin/images/zkd/build', import.meta.url));

/** Builds the image before the tests of a file, and removes it after them. Returns its name. */
export function useZkdImage(): string {
  const image = `zkdtest/zkd:${process.pid}`;
  beforeAll(async () => {
    await execa(BUILD, [image], { env: { ZKD_IMAGE_SOURCE: 'debian' } });
    return () => docker('rmi', '--force', image);
  }, 600_000);
  return image;
}
