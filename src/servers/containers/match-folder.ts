/** Finds the compose projects that `--docker .` can stand for, by the labels of their containers. */
import { realpathSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { COMPOSE_LABEL, type ContainerSummary } from '../../engine/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { matchName, projectOf, type NameMatch } from './match-name.js';

/** A dot can replace the name of a project, also in `PROJECT/SERVICE`. */
export const namesThisFolder = (name: string): boolean => name === '.' || name.startsWith('./');

export function matchFolder(name: string, all: readonly ContainerSummary[]): NameMatch[] {
  const fromHere = all.filter(({ labels }) => isThisFolder(labels[COMPOSE_LABEL.workingFolder] ?? ''));
  const projects = [...new Set(fromHere.flatMap((container) => projectOf(container) ?? []))].sort();
  const service = name.slice('./'.length);
  return projects.flatMap((project) => {
    const needsSlash = service !== '' || all.some((container) => container.name === project);
    return matchName(needsSlash ? `${project}/${service}` : project, all);
  });
}

/** Compose records the path as its shell has it: with symbolic links, and on a Mac in any case of letters. */
export function isThisFolder(path: string): boolean {
  try {
    return isAbsolute(path) && realpathSync.native(path) === realpathSync.native('.');
  } catch (error) {
    logIgnoredError('The project belongs to another machine, or its folder is gone', error);
    return false;
  }
}
