/** Finds the managed ensemble that `zkd compose up` has created for the project that `--docker` selects. */
import { COMPOSE_LABEL, type Engine, type Labels } from '../../engine/index.js';
import { isThisFolder } from './match-folder.js';
import { projectOf } from './match-name.js';

const LABEL = { cluster: 'zkd.cluster', project: 'zkd.project', folder: 'zkd.project-folder' } as const;

/** Returns undefined if the value selects no project, several projects, or one without members. */
export async function findProjectEnsemble(engine: Engine, name: string): Promise<string | undefined> {
  const isProject = /^(?:\.|[\w-]+)\/?$/.test(name);
  if (!isProject) return undefined;
  const members = (await engine.listContainers({ [LABEL.project]: true })).map(({ labels }) => labels);
  if (members.length === 0) return undefined;
  const project = name.startsWith('.') ? await findProjectOfFolder(engine, members) : name.replace(/\/$/, '');
  return members.find((labels) => labels[LABEL.project] === project)?.[LABEL.cluster];
}

/** The folder in a member's labels counts only if its project has no container with a more recent one. */
async function findProjectOfFolder(engine: Engine, members: readonly Labels[]): Promise<string | undefined> {
  const containers = await engine.listContainers({ [COMPOSE_LABEL.project]: true });
  const fromHere = containers.filter(({ labels }) => isThisFolder(labels[COMPOSE_LABEL.workingFolder] ?? ''));
  const alone = members.filter((labels) => !containers.some((each) => projectOf(each) === labels[LABEL.project]));
  const projects = new Set([
    ...fromHere.flatMap((container) => projectOf(container) ?? []),
    ...alone.filter((labels) => isThisFolder(labels[LABEL.folder] ?? '')).map((labels) => labels[LABEL.project]),
  ]);
  return projects.size === 1 ? [...projects][0] : undefined;
}
