/** Locates zkd's files in the user's home folder, as the XDG Base Directory Specification defines. */
import { userInfo } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { logIgnoredError } from './ignore-error.js';

const FOLDERS = {
  config: { variable: 'XDG_CONFIG_HOME', belowHome: '.config' },
  state: { variable: 'XDG_STATE_HOME', belowHome: '.local/state' },
};

/** Returns the path of a file of zkd. Variables with relative paths are ignored, as the specification requires. */
export function userFile(kind: keyof typeof FOLDERS, env: NodeJS.ProcessEnv, fileName: string): string {
  const { variable, belowHome } = FOLDERS[kind];
  const configured = env[variable] ?? '';
  const folder = isAbsolute(configured) ? configured : join(homeFolder(env), belowHome);
  return join(folder, 'zkd', fileName);
}

function homeFolder({ HOME: home = '' }: NodeJS.ProcessEnv): string {
  if (isAbsolute(home)) return home;
  try {
    return userInfo().homedir;
  } catch (error) {
    logIgnoredError('A user in a container may have no entry in /etc/passwd', error);
    return '/nonexistent';
  }
}
