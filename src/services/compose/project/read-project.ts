/** Reads a project from `docker compose config`. */
import { invalidFileError } from '../../../runtime/text/yaml-problems.js';
import type { Compose } from './client.js';
import { describeService, describeSharing, sortServices } from './describe-service.js';
import { hashNetwork, hashVolume } from './hashes.js';
import type { Model, ResourceModel } from './model.js';
import type { Project, ProjectResource, ProjectService } from './project.js';
import { readProjectExtension, readServiceExtension, type ServiceExtension } from './read-extensions.js';
import { findBalancerFolder, listDroppedExtensions, readSources } from './sources.js';

/** The same model with all scalar values as text, because a number becomes a string if it comes from a variable. */
interface Extensions {
  readonly 'x-zkd'?: unknown;
  readonly services?: Readonly<Record<string, { readonly 'x-zkd'?: unknown }>>;
}

/** An inactive service may lack its env file or a dependency. Only YAML has the `x-` keys of services. */
const READ_ALL = ['--profile', '*', '--all-resources', 'config', '--no-consistency', '--no-env-resolution'];

/** Rejects with `usage` if the file is invalid, and then lists all problems of `x-zkd`. */
export async function readProject(compose: Compose): Promise<Project> {
  const [json, hashLines, allText, { folder, paths }, yaml] = await Promise.all([
    compose.read(['config', '--format', 'json']).then(unescapeDollars),
    compose.read(['config', '--hash', '*']),
    compose.read(READ_ALL).then(unescapeDollars),
    compose.findFiles(),
    import('yaml'),
  ]);
  const sources = await readSources(paths, folder);
  const active = JSON.parse(json) as Model;
  const all = yaml.parse(allText, { logLevel: 'error' }) as Model;
  const extensions = yaml.parse(allText, { logLevel: 'error', schema: 'failsafe', customTags: ['null'] }) as Extensions;
  const hashes = new Map(hashLines.split('\n').map((line) => line.split(' ') as [string, string]));
  const defaultNetwork = all.networks?.['default']?.name ?? `${active.name}_default`;
  const resolveNetwork = (key: string): string =>
    key === 'default' ? defaultNetwork : (all.networks?.[key]?.name ?? key);
  const readExtension = (name: string, problems: string[]): Promise<ServiceExtension> => {
    const findFolder = (key: string): Promise<string | undefined> => findBalancerFolder(sources, name, key);
    return readServiceExtension(name, extensions.services?.[name]?.['x-zkd'], { findFolder, resolveNetwork }, problems);
  };

  const problems = listDroppedExtensions(sources).map(
    (path) => `x-zkd: compose ignores it in the included file ${path}, so move it to the project's own file`,
  );
  const settings = await readProjectExtension(extensions['x-zkd'], folder, problems);
  const services: ProjectService[] = [];
  for (const [name, service] of sortServices(active)) {
    services.push({
      ...describeService(name, service, active),
      ...(await readExtension(name, problems)),
      hash: hashes.get(name) ?? '',
      sharing: describeSharing(service, services),
    });
  }
  if (problems.length > 0) throw invalidFileError('The compose file', problems);

  const inactiveServices: ProjectService[] = [];
  for (const [name, service] of sortServices(all)) {
    if (active.services?.[name]) continue;
    // Its variables and files may be missing, so its problems count only once its profile is active.
    const extension = await readExtension(name, []);
    inactiveServices.push({ ...describeService(name, service, all), ...extension, hash: '' });
  }
  const resources = [
    ...listResources('network', active.networks, hashNetwork),
    ...listResources('volume', active.volumes, hashVolume),
  ];
  return { name: active.name, folder, services, inactiveServices, defaultNetwork, ...settings, resources };
}

/** Compose doubles each `$` in its output, so that it can read that again. */
const unescapeDollars = (text: string): string => text.replaceAll('$$', '$');

function listResources(
  kind: ProjectResource['kind'],
  definitions: Model['networks'],
  hash: (definition: ResourceModel) => string,
): ProjectResource[] {
  return Object.entries(definitions ?? {})
    .filter(([, { external }]) => external !== true)
    .map(([key, definition]) => ({ kind, key, name: definition.name, hash: hash(definition) }));
}
