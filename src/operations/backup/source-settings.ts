/** Reports the settings that a restore from containers leaves behind, because it takes only their data. */
import {
  compareServer,
  type ExternalServerSettings,
  type Protection,
  type ServerComparison,
  type SettingDifference,
  type Settings,
} from '../../cluster/index.js';
import type { ActionContext } from '../../action-context.js';
import type { Engine } from '../../engine/index.js';
import { findConfiguredHeap } from '../../runtime/java-memory.js';
import { manualPage } from '../../runtime/manual.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { pluralize } from '../../runtime/text/plural.js';
import { parseBytes } from '../../runtime/text/quantities.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { readContainerSetup, Unavailable } from '../../servers/access/index.js';
import type { NamedRequest } from './restore-request.js';

/** The default heaps of the official, Bitnami and Confluent images, by the path of their configuration. */
const DEFAULT_HEAPS: Readonly<Record<string, string>> = {
  '/conf/zoo.cfg': '1000m',
  '/opt/bitnami/zookeeper/conf/zoo.cfg': '1024m',
  '/etc/kafka/zookeeper.properties': '512m',
};

/** A later variable overrides an earlier one. */
const OPTION_VARIABLES = ['JAVA_TOOL_OPTIONS', 'KAFKA_OPTS', 'SERVER_JVMFLAGS', 'JVMFLAGS'];

const LOST_PROTECTIONS: Readonly<Record<Protection, string>> = {
  sasl: `had SASL logins, but the ensemble has none, so clients cannot use the znodes whose ACLs require a login. To move the logins, see "Logins and TLS" in ${manualPage('backup.md')}`,
  tls: 'used TLS, but the ensemble accepts plain connections without a certificate. To require TLS, use --secure',
};

/** Containers with the same differences. */
export interface SourceGroup extends ServerComparison {
  readonly containers: readonly string[];
}

/** Warns about lost logins and TLS first, and then about the other settings that the ensemble does not have. */
export function warnAboutSourceSettings(
  groups: readonly SourceGroup[],
  ensemble: string,
  observer: StepObserver,
): void {
  for (const group of groups) {
    for (const protection of group.lostProtections)
      observer.warn(`ZooKeeper in ${describeContainers(group)} ${LOST_PROTECTIONS[protection]}`, 'urgent');
  }
  for (const warning of groups.flatMap((group) => describeDifferences(group, ensemble))) observer.warn(warning);
}

/** Compares the containers whose data is restored with `target`. */
export async function compareSources(
  { from, settings }: NamedRequest,
  target: Settings,
  { engine, observer }: ActionContext,
): Promise<SourceGroup[]> {
  const locations = 'places' in from ? from.places.filter(({ kind }) => kind === 'container') : [];
  const groups = new Map<string, SourceGroup>();
  for (const container of new Set(locations.map(({ name }) => name.replace(/:.*/s, '')))) {
    const server = await readServerSettings(engine, container);
    if (!server) {
      observer.warn(
        `zkd cannot compare the settings and logins of container "${container}", because it found no readable zoo.cfg`,
      );
      continue;
    }
    const comparison = compareServer(server, target, settings({}));
    const key = JSON.stringify(comparison);
    groups.set(key, { ...comparison, containers: [...(groups.get(key)?.containers ?? []), container] });
  }
  return [...groups.values()];
}

async function readServerSettings(engine: Engine, name: string): Promise<ExternalServerSettings | undefined> {
  const container = await engine.findContainer(name);
  if (!container) return undefined;
  const { id, env, command } = container;
  const setup = await readContainerSetup({ engine, id }, undefined, () => false);
  if (setup instanceof Unavailable) return undefined;
  const { memoryBytes, cpus } = await engine.readSpec(id);
  const heap = findConfiguredHeap(env, command) ?? DEFAULT_HEAPS[setup.configFile ?? ''];
  return {
    zooCfg: setup.settings,
    javaOptions: OPTION_VARIABLES.flatMap((variable) => env[variable]?.match(/\S+/g) ?? []),
    heapBytes: heap === undefined ? undefined : parseBytes(heap, 'Heap', 0, Infinity),
    memoryBytes,
    cpus,
  };
}

const describeContainers = ({ containers }: SourceGroup): string =>
  `${pluralize(containers.length, 'container')} ${containers.map((name) => `"${name}"`).join(', ')}`;

const joinTexts = (differences: readonly SettingDifference[]): string => differences.map(({ text }) => text).join(', ');

function describeDifferences(group: SourceGroup, ensemble: string): Suggestion[] {
  const source = describeContainers(group);
  const applicable = group.differences.filter(({ flags }) => flags.length > 0);
  const manual = group.differences.filter(({ flags }) => flags.length === 0);
  const command = cmd`zkd cluster up ${ensemble} ${applicable.flatMap(({ flags }) => flags)}`;
  const warnings: Suggestion[] = [];
  if (applicable.length > 0)
    warnings.push(
      advice`The ensemble does not get these settings of ${source}: ${joinTexts(applicable)}. To apply them after the restore: ${command}`,
    );
  if (manual.length > 0)
    warnings.push(
      `These settings of ${source} are not restored, and may need files, secrets or other values (see ${manualPage('ensembles.md')}): ${joinTexts(manual)}`,
    );
  return warnings;
}
