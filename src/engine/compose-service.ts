/** Tells from a container's labels how docker compose created it, and builds commands for its project. Pure. */
import { posix, win32 } from 'node:path';
import { cmd, type Advice } from '../runtime/text/suggestion.js';
import { COMPOSE_LABEL, isOneOff } from './compose-labels.js';
import type { Labels } from './engine.js';

/** The paths are those of the machine on which compose ran. */
export interface ComposeService {
  readonly project: string;
  readonly service: string;
  /** The compose files, of which later ones override earlier ones. The list is empty if one of them is unknown. */
  readonly files: readonly string[];
  readonly workingFolder: string | undefined;
  /** The files that were passed with `--env-file`. */
  readonly envFiles: readonly string[];
  /** Whether a recreated container gets new anonymous volumes, as with podman-compose. docker compose keeps them. */
  readonly dropsAnonymousVolumes?: boolean;
}

/** Returns the service that a container runs. A container of `compose run` has none. */
export function composeServiceOf(labels: Labels): ComposeService | undefined {
  const project = labels[COMPOSE_LABEL.project];
  const service = labels[COMPOSE_LABEL.service];
  if (!project || !service || isOneOff(labels)) return undefined;
  const workingFolder = labels[COMPOSE_LABEL.workingFolder] || undefined;
  const listFiles = (label: string): string[] => {
    const files = labels[label] ? labels[label].split(',').map((file) => locate(file, workingFolder)) : [];
    return files.every((file) => file !== undefined) ? files : [];
  };
  const files = listFiles(COMPOSE_LABEL.files);
  const found = { project, service, files, workingFolder, envFiles: listFiles(COMPOSE_LABEL.envFiles) };
  const isOfPodman = Object.keys(labels).some((label) => label.startsWith('io.podman.compose.'));
  return isOfPodman ? { ...found, dropsAnonymousVolumes: true } : found;
}

/** Returns the absolute path of a file, unless it was a pipe. Compose 1 records paths as the user typed them. */
function locate(file: string, workingFolder: string | undefined): string | undefined {
  if (posix.basename(file) === '-' || /^\/(?:dev\/(?:fd\/|stdin$)|proc\/)/.test(file)) return undefined;
  // This also accepts POSIX paths.
  if (win32.isAbsolute(file)) return file;
  return workingFolder && posix.dirname(file) === '.' ? posix.join(workingFolder, file) : undefined;
}

/** The commands for which compose needs no file, because it finds the containers by their labels. */
const COMMANDS_WITHOUT_FILES = ['exec', 'logs', 'ps', 'restart', 'start', 'stop', 'unpause'];

/**
 * Builds a command for the project that works in any folder, such as `composeCommand(found, 'stop', 'kafka')`.
 * If the files are unknown, a command that needs them works only in their folder.
 */
export function composeCommand(found: ComposeService, command: string, ...args: readonly string[]): Advice {
  const fileFlags = COMMANDS_WITHOUT_FILES.includes(command) ? [] : toFileFlags(found);
  return cmd`docker compose -p ${found.project} ${fileFlags} ${command} ${args}`;
}

/** Builds the command that deploys the project with zkd. That has no flag for a folder other than the file's. */
export const zkdComposeUp = (found: ComposeService): Advice =>
  cmd`zkd compose up -p ${found.project} ${toFileFlags({ ...found, workingFolder: undefined })}`;

function toFileFlags({ files, workingFolder, envFiles }: ComposeService): string[] {
  const [first] = files;
  const hasOtherFolder = first !== undefined && workingFolder !== undefined && workingFolder !== win32.dirname(first);
  return [
    ...files.flatMap((file) => ['-f', file]),
    ...(hasOtherFolder ? ['--project-directory', workingFolder] : []),
    ...envFiles.flatMap((file) => ['--env-file', file]),
  ];
}
