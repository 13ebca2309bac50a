/** Finds the folder of a project, which `docker compose config` does not print. */
import { existsSync } from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { findWorkingFolder } from '../../../runtime/process/working-folder.js';
import type { Compose, ComposeSelection } from './client.js';

const DEFAULT_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];

/** Returns the folder of the first file that a flag or COMPOSE_FILE names, or else of the nearest default file. */
export async function findProjectFolder(
  { files, envFiles }: ComposeSelection,
  env: NodeJS.ProcessEnv,
  read: Compose['read'],
): Promise<string> {
  const workingFolder = findWorkingFolder();
  const hasEnvFile = envFiles.length > 0 || env['COMPOSE_ENV_FILES'] || existsSync(join(workingFolder, '.env'));
  const mayHaveVariable = env['COMPOSE_FILE'] || hasEnvFile;
  const first = files[0] ?? (mayHaveVariable ? await readFirstFile(read) : undefined);
  if (first !== undefined) return dirname(resolve(workingFolder, first));
  for (let folder = workingFolder; folder !== dirname(folder); folder = dirname(folder))
    if (DEFAULT_FILES.some((name) => existsSync(join(folder, name)))) return folder;
  return workingFolder;
}

/** Asks compose for COMPOSE_FILE, because an env file can set it too. */
async function readFirstFile(read: Compose['read']): Promise<string | undefined> {
  const variables = await read(['config', '--environment']);
  const separator = /^COMPOSE_PATH_SEPARATOR=(.+)$/m.exec(variables)?.[1] ?? delimiter;
  return /^COMPOSE_FILE=(.+)$/m.exec(variables)?.[1]?.split(separator)[0];
}
