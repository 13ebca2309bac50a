/** Finds the balancers of an engine by their labels, and reads their files. Makes no decisions. */
import { hasOwnLabel } from '../../cluster/index.js';
import type { ContainerSummary, Engine } from '../../engine/index.js';
import type { ZkdError } from '../../errors.js';
import { newerFormatError } from '../../runtime/stored-format.js';
import type { Certificate, CertificateSummary } from './model/certificate.js';
import { CONFIGURATION_FILE, FOLDER, LABEL, MEMORY_FILE, PROJECT_SCHEMA, ROLE, successorName } from './model/names.js';
import {
  identityOf,
  readCreationSettings,
  readLiveSettings,
  type CreationSettings,
  type LiveSettings,
} from './model/settings.js';
import { compare } from '../../runtime/compare.js';

export interface Balancer {
  readonly name: string;
  readonly container: ContainerSummary;
  readonly creation: CreationSettings;
}

/** Lists balancers sorted by name. Skips those with an unknown format and calls `onNewer` for each. */
export async function findBalancers(
  engine: Engine,
  onNewer: (error: ZkdError) => void = () => undefined,
): Promise<Balancer[]> {
  const containers = await engine.listContainers({ [LABEL.role]: ROLE });
  for (const error of containers.map(newerBalancerError)) if (error) onNewer(error);
  return containers.flatMap((container) => asBalancer(container) ?? []).sort((a, b) => compare(a.name, b.name));
}

/** Finds the balancers that zkd has created for the managed ensemble with this name, which need not exist any more. */
export async function findEnsembleBalancers(engine: Engine, cluster: string): Promise<Balancer[]> {
  const all = await findBalancers(engine);
  const labelled = all.filter(({ creation }) => identityOf(creation.registry).cluster === cluster);
  const isOwn = await Promise.all(labelled.map(({ container }) => hasOwnLabel(engine, container, LABEL.balancer)));
  return labelled.filter((_, index) => isOwn[index]);
}

/** Finds the container that is about to replace a balancer, or that an interrupted replacement has left behind. */
export async function findSuccessor(engine: Engine, name: string, service: string): Promise<Balancer | undefined> {
  const container = await engine.findContainer(successorName(name));
  const successor = container && asBalancer(container);
  return successor?.creation.service === service ? successor : undefined;
}

export function asBalancer(container: ContainerSummary): Balancer | undefined {
  const creation = readCreationSettings(container);
  return creation && { name: container.name, container, creation };
}

/**
 * Returns the error for a balancer created by a newer zkd, which must not be read or changed; undefined for any other
 * container.
 */
export function newerBalancerError({ name, labels }: ContainerSummary): ZkdError | undefined {
  if (labels[LABEL.role] !== ROLE) return undefined;
  const versions = { version: labels[LABEL.schema], known: PROJECT_SCHEMA };
  return newerFormatError(`Balancer "${name}"`, versions, { balancer: name });
}

/** Reads a balancer's configuration and memory file; a missing file is empty. Works for stopped containers too. */
export async function readFiles(
  engine: Engine,
  { container }: Balancer,
): Promise<[configuration: string, memory: string]> {
  const [configuration, memory] = await Promise.all(
    [CONFIGURATION_FILE, MEMORY_FILE].map((path) => engine.readFile(container.id, path)),
  );
  return [configuration?.toString() ?? '', memory?.toString() ?? ''];
}

/** Reads the settings from the container's files. Works for stopped containers too. */
export async function readSettings(engine: Engine, { container }: Balancer): Promise<LiveSettings> {
  return readLiveSettings((await engine.readFile(container.id, CONFIGURATION_FILE))?.toString() ?? '');
}

/** Reads a balancer's certificate with its key, for the container that replaces it. */
export async function readCertificate(
  engine: Engine,
  { container }: Balancer,
  summary: CertificateSummary,
): Promise<Certificate | undefined> {
  const pem = await engine.readFile(container.id, `${FOLDER}/${summary.file}`);
  return pem && { summary, pem: pem.toString() };
}
