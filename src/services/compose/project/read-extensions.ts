/** Reads the `x-zkd` of a project and of a service, with the parsers of zkd.yaml and of the corresponding flags. */
import { resolve } from 'node:path';
import { listSpecKeys, readSpecFields, withAbsoluteHostPaths, type SpecFile } from '../../../cluster/index.js';
import { parseSignal } from '../../../runtime/process/signal-number.js';
import { checkPath } from '../../../zookeeper/index.js';
import { parseStartFile } from '../../configuration/index.js';
import type { Project, ProjectService } from './project.js';
import { readBalancer, type FileContext } from './read-balancer.js';
import { Section } from './section.js';

export type ServiceExtension = Pick<ProjectService, 'lock' | 'configFiles' | 'reloadSignal' | 'balancer'>;

export async function readProjectExtension(
  value: unknown,
  folder: string,
  problems: string[],
): Promise<Pick<Project, 'cluster' | 'configFile'>> {
  const extension = new Section('x-zkd', value, ['cluster', 'config'], problems);
  const configFile = await extension.read('config', (path) => resolve(folder, path));
  return { cluster: readCluster(extension, folder), configFile };
}

function readCluster(extension: Section, folder: string): SpecFile | undefined {
  const keys = listSpecKeys();
  const section = extension.section('cluster', keys);
  if (!section) return undefined;
  if (section.has('name')) section.report('name', "the ensemble's name is derived from the project's");
  const present = keys.filter((key) => key !== 'name' && section.has(key));
  const fields = Object.fromEntries(present.map((key) => [key, section.get(key)]));
  const { settings } = readSpecFields(fields, (_path, problem) => extension.report('cluster', problem));
  return { settings: withAbsoluteHostPaths(settings, folder) };
}

export async function readServiceExtension(
  service: string,
  value: unknown,
  file: FileContext,
  problems: string[],
): Promise<ServiceExtension> {
  const keys = ['lock', 'config', 'reloadSignal', 'balancer'];
  const extension = new Section(`services.${service}.x-zkd`, value, keys, problems);
  const lock = await extension.read('lock', checkPath);
  const configFiles = await extension.readList('config', parseStartFile);
  for (const [path, files] of Map.groupBy(configFiles, ({ path }) => path))
    if (files.length > 1) extension.report('config', `it names the file ${path} more than once`);
  const signal = await extension.read('reloadSignal', parseSignal);
  if (signal !== undefined && !extension.has('config')) extension.report('reloadSignal', 'it requires "config"');
  const balancer = await readBalancer(extension, file);
  return { lock, configFiles, reloadSignal: signal?.replace(/^SIG/, ''), balancer };
}
