/** The part of a runbook that depends on what runs the servers. Pure. */
import { posix } from 'node:path';
import { asShellWord } from '../../runtime/text/encode-text.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { manualRecoveryError } from './no-runbook.js';
import { foldersOf, type Survey, type SurveyedServer } from './survey.js';

export interface Site {
  /** The names of the servers in the script, in the order of the survey. */
  readonly names: readonly string[];
  /** The folders that survive a stop, and that the script can reach afterwards. */
  readonly volumes: readonly string[];
  /** What the user has to do before running the script. */
  readonly preparations: readonly Suggestion[];
  /** The variables that the user sets in the script or in the environment. The script checks them itself. */
  readonly requiredVariables?: readonly string[];
  /** What the user has to do after the script, to undo the preparations. */
  readonly resumptions?: readonly Suggestion[];
  /** The reasons for which the servers might not come back after a stop, or might lose the data again. */
  readonly warnings?: readonly Suggestion[];
  readonly commands: ChangingCommands;
  /** The lines that set the variables of `functions`. */
  readonly variables: readonly string[];
  readonly functions: string;
}

/** The commands that change something, for the top of the script. SERVER stands for the name of each server. */
interface ChangingCommands {
  readonly rehearse: readonly string[];
  readonly stop: readonly string[];
  readonly openFiles: readonly string[];
  /** What runs a command on the files of a stopped server. */
  readonly shell: string;
  readonly start: readonly string[];
  readonly notes: readonly string[];
}

export interface Mount {
  readonly path: string;
  /** What the mount is, unless the script can use it. The text completes "... is on". */
  readonly obstacle?: string;
}

export function assign(name: string, value: string | readonly string[]): string {
  return typeof value === 'string' ? `${name}=${asShellWord(value)}` : `${name}=(${value.map(asShellWord).join(' ')})`;
}

/** Returns the usable mounts of a container. Throws unless the server's folders are on them. */
export function checkMounts(server: SurveyedServer, survey: Survey, mounts: readonly Mount[]): string[] {
  const innermostFirst = mounts.toSorted((a, b) => b.path.length - a.path.length);
  for (const folder of foldersOf(server, survey)) {
    const mount = innermostFirst.find(({ path }) =>
      `${folder}/version-2/`.startsWith(path.replace(/(?<!\/)\/*$/, '/')),
    );
    if (mount?.obstacle) throw manualRecoveryError(`${folder} of ${server.name} is on ${mount.obstacle}`);
    const device = server.copy?.disks?.find((disk) => posix.resolve(disk.folder) === folder)?.device;
    if (device === 'tmpfs') throw manualRecoveryError(`${folder} of ${server.name} is in memory, so a stop erases it`);
    if (!mount) throw manualRecoveryError(`${folder} of ${server.name} is not on a volume`);
  }
  const usable = mounts.filter(({ obstacle }) => obstacle === undefined);
  if (usable.length === 0) throw manualRecoveryError(`${server.name} has no persistent volume`);
  return usable.map(({ path }) => path);
}
