/** Describes how to recreate the servers of a project's own ZooKeeper without a loss of data. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { formatList } from '../../../runtime/text/plural.js';
import { advice, cmd, joinSuggestions, type Suggestion } from '../../../runtime/text/suggestion.js';
import { readContainerSetup, Unavailable } from '../../../servers/access/index.js';
import type { Compose, Project, ProjectService } from '../project/index.js';
import { isInMemory, isKept } from './data-at-risk.js';

export interface OutdatedServer {
  readonly service: ProjectService;
  readonly containers: readonly ContainerDetails[];
}

interface RecreationContext {
  readonly project: Project;
  readonly compose: Compose;
  readonly engine: Engine;
}

interface EndangeredData {
  readonly container: ContainerDetails;
  /** The folders that a new container would not have. Undefined if their files cannot be found or copied. */
  readonly folders: readonly string[] | undefined;
}

export async function describeRecreation(
  servers: readonly OutdatedServer[],
  { project, compose, engine }: RecreationContext,
): Promise<Suggestion[]> {
  const target = ['--docker', `${project.name}/`];
  const names = servers.map(({ service }) => service.name);
  const data = await Promise.all(servers.map((server) => findEndangeredData(server, engine)));
  const steps = names.flatMap((name, index) => [
    ...describeSteps(name, data[index] ?? [], compose),
    advice`Wait until it serves: ${cmd`zkd cluster wait ${target}`}`,
  ]);
  const summary = `The definition of ZooKeeper has changed (${names.join(', ')}), but zkd leaves its servers running. Recreate one server at a time`;
  if (data.flat().every(({ folders }) => folders !== undefined)) return [summary, ...steps];
  const file = `${project.name}-znodes.jsonl`;
  return [
    summary,
    advice`A new container may start without the data. Stop the clients, and export it: ${cmd`zkd znode export / ${file} ${target}`}`,
    ...steps,
    advice`Import the data before you start the clients: ${cmd`zkd znode import ${file} ${target}`}`,
  ];
}

async function findEndangeredData({ service, containers }: OutdatedServer, engine: Engine): Promise<EndangeredData[]> {
  const image = await engine.findImage(service.image);
  const storage = { mounts: service.mounts, imageVolumes: image?.volumes ?? [] };
  const inspect = async (container: ContainerDetails): Promise<EndangeredData> => {
    const setup = await readContainerSetup({ engine, id: container.id, details: container }, undefined, () => false);
    if (setup instanceof Unavailable) return { container, folders: undefined };
    const folders = [...new Set(setup.dataFolders)];
    if (folders.some((folder) => isInMemory(folder, container))) return { container, folders: undefined };
    return { container, folders: folders.filter((folder) => !isKept(folder, container, storage)) };
  };
  return Promise.all(containers.map(inspect));
}

/** The files are copied while the server is stopped, so that no client ever sees it without its data. */
function describeSteps(service: string, data: readonly EndangeredData[], compose: Compose): Suggestion[] {
  const copies = data.flatMap(({ container, folders = [] }) => folders.map((folder) => ({ container, folder })));
  const up = compose.suggest(['up', '--detach', '--no-deps', service]);
  const [first] = copies;
  if (!first) return [advice`Recreate ${service}: ${up}`];
  const backup = `${service}-data-${first.container.id.slice(0, 12)}`;
  const archives = copies.map(({ container: { name }, folder }) => ({
    path: `${name}:${folder}`,
    file: cmd`${`${backup}/${name}${folder.replaceAll('/', '-')}.tar`}`,
  }));
  const save = [
    // This fails in a repetition, which would overwrite the archives with the files of the new container.
    cmd`mkdir -m 700 ${backup}`,
    compose.suggest(['stop', service]),
    // tar keeps the owners of the files.
    ...archives.map(({ path, file }) => advice`${cmd`docker cp ${path}/. -`} > ${file}`),
  ];
  const restore = [
    compose.suggest(['up', '--no-start', '--no-deps', service]),
    ...archives.map(({ path, file }) => advice`${cmd`docker cp - ${path}`} < ${file}`),
    up,
  ];
  const folders = formatList(new Set(copies.map(({ folder }) => folder)));
  return [
    advice`A new container of ${service} would not have the data in ${folders}. Save it first: ${joinSuggestions(save, ' && ')}`,
    advice`Recreate ${service} with that data, if its new folders have no other: ${joinSuggestions(restore, ' && ')}`,
  ];
}
