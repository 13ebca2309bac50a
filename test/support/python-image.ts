/** Stands in for the image `python`, which the tests cannot pull. */
import { execa } from 'execa';
import { docker, type Ensembles } from './scenario.js';

const PYTHON = '/usr/bin/python3';
const PROGRAMS = [PYTHON, '/bin/sleep'];

/** Builds an image from this machine's Python, which is removed after the file. Returns its name. */
export async function buildPythonImage({ name, defer }: Pick<Ensembles, 'name' | 'defer'>): Promise<string> {
  const image = `zkdtest/python:${name()}`;
  const modules = await execa(PYTHON, ['-c', 'import sysconfig; print(sysconfig.get_path("stdlib"))']);
  const libraries = new Set((await execa('ldd', PROGRAMS)).stdout.match(/\/\S+(?= \()/g));
  const files = [...PROGRAMS, ...libraries, modules.stdout];
  defer(() => docker('rmi', image));
  const archive = execa('tar', ['--create', '--dereference', '--exclude=config-3*', ...files], { buffer: false });
  await archive.pipe('docker', ['import', '--change', 'ENV PATH=/usr/bin:/bin', '-', image]);
  return image;
}
