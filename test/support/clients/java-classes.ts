/** Compiles the Java programs of the tests, and caches the classes across runs. */
import { createHash } from 'node:crypto';
import { access, mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { CACHE } from '../machines/machine.js';

/** The class path of Curator and its dependencies. */
export const JARS = join(CACHE, 'curator', '*');

/** Returns the folder with the classes of a source file. Compiles the file unless this content is already cached. */
export async function javaClasses(source: string, classPath = JARS): Promise<string> {
  const key = createHash('sha256')
    .update(await readFile(source))
    .digest('hex');
  const classes = join(CACHE, 'classes', key.slice(0, 16));
  if (await exists(classes)) return classes;
  await mkdir(join(CACHE, 'classes'), { recursive: true });
  const fresh = await mkdtemp(`${classes}.`);
  const { exitCode, all } = await execa('javac', ['-cp', classPath, '-d', fresh, source], { reject: false, all: true });
  if (exitCode !== 0) {
    await rm(fresh, { recursive: true });
    throw new Error(`${source} does not compile; bin/setup --yes --with-tests brings what it needs\n${all}`);
  }
  // Two test files may compile at the same time. The result of the first one is kept.
  await rename(fresh, classes).catch(() => rm(fresh, { recursive: true }));
  return classes;
}

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );
