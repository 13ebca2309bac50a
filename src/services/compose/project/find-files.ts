/** Finds the files of a project, which `docker compose config` does not print. */
import { existsSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { findWorkingFolder } from '../../../runtime/process/working-folder.js';
import type { Compose, ComposeSelection } from './client.js';

const DEFAULT_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const OVERRIDE_FILES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

/** Returns the files that flags or COMPOSE_FILE name, or else the nearest default file and its override. */
export async function findProjectFiles(
  { files, envFiles }: ComposeSelection,
  env: NodeJS.ProcessEnv,
  read: Compose['read'],
): ReturnType<Compose['findFiles']> {
  const workingFolder = findWorkingFolder();
  const hasEnvFile = envFiles.length > 0 || env['COMPOSE_ENV_FILES'] || existsSync(join(workingFolder, '.env'));
  const mayHaveVariable = env['COMPOSE_FILE'] || hasEnvFile;
  const named = files.length === 0 && mayHaveVariable ? await readVariable(read) : files;
  const paths = named.length > 0 ? named.map((file) => resolve(workingFolder, file)) : findDefaults(workingFolder);
  const [first] = paths;
  return { folder: first === undefined ? workingFolder : dirname(first), paths };
}

function findDefaults(workingFolder: string): string[] {
  for (let folder = workingFolder; folder !== dirname(folder); folder = dirname(folder)) {
    const main = findFirst(folder, DEFAULT_FILES);
    if (main !== undefined) return [main, findFirst(folder, OVERRIDE_FILES)].filter((path) => path !== undefined);
  }
  return [];
}

const findFirst = (folder: string, names: readonly string[]): string | undefined =>
  names.map((name) => join(folder, name)).find((path) => existsSync(path));

/** Asks compose for COMPOSE_FILE, because an env file can set it too. */
async function readVariable(read: Compose['read']): Promise<string[]> {
  const variables = await read(['config', '--environment']);
  const separator = /^COMPOSE_PATH_SEPARATOR=(.+)$/m.exec(variables)?.[1] ?? delimiter;
  return /^COMPOSE_FILE=(.+)$/m.exec(variables)?.[1]?.split(separator) ?? [];
}
