/** Ensembles on fakes whose settings contain secrets. Each secret has the form `hunterN`. */
import type { ExplicitSettings } from '../../../src/cluster/index.js';
import type { FileEntry } from '../../../src/engine/index.js';
import { createWorld, type World } from './ensemble-world.js';

/** A key of zoo.cfg, a Java property and a Java option. */
export const SECRET_SETTINGS = {
  set: { 'ssl.keyStore.password': 'hunter1', 'javax.net.ssl.keyStorePassword': 'hunter2', snapCount: '5000' },
  javaOptions: '-XX:+UseG1GC -Dmetrics.url=https://zk:hunter3@example.com/',
} as const satisfies ExplicitSettings;
export const SECRETS: readonly string[] = ['hunter1', 'hunter2', 'hunter3'];

/** Returns the secrets that each member's server would read from zoo.cfg, its Java options and their files. */
export async function readEffectiveSecrets({ engine }: World, name: string): Promise<string[][]> {
  const containers = await engine.listContainers({ 'zkd.cluster': name });
  return containers.map(({ id }) => {
    const { files, spec } = engine.container(id);
    const read = (path: string): string => files.get(path)?.content?.toString() ?? '';
    const options = (spec.env?.['SERVER_JVMFLAGS'] ?? '').replaceAll(/@(\/conf\S+)/g, (_, path: string) => read(path));
    return `${read('/conf/zoo.cfg')} ${options}`.match(/hunter\d/g) ?? [];
  });
}

/** Returns what anyone sees who inspects the containers and volumes. */
export async function listPublicTexts({ engine }: World): Promise<unknown[]> {
  const containers = await engine.listContainers({});
  return [...containers.map(({ id }) => engine.container(id).spec), ...(await engine.listVolumes({}))];
}

interface ReleasedWorld {
  readonly world: World;
  /** The settings that zkd 0.5.0 was given. */
  readonly settings: ExplicitSettings;
  readonly secrets: readonly string[];
}

/**
 * Creates an ensemble as zkd 0.5.0 did, which treated these secrets like any other value. So it is created with
 * harmless values, which become secrets on their way to the engine.
 */
export async function createReleasedWorld(): Promise<ReleasedWorld> {
  // zkd checks the size of zoo.cfg, so both words have the same length.
  const harmless = { set: { extra: 'plainOption=hunter1' }, javaOptions: '-Dzookeeper.plainOption=super:hunter2' };
  const toSecret = <T>(value: T): T => JSON.parse(JSON.stringify(value).replaceAll('plainOption', 'superDigest')) as T;
  const toSecretFile = (file: FileEntry): FileEntry => (typeof file.content === 'string' ? toSecret(file) : file);
  const world = createWorld();
  const { engine } = world;
  const createContainer = engine.createContainer.bind(engine);
  const writeFiles = engine.writeFiles.bind(engine);
  engine.createContainer = (spec) => createContainer(toSecret(spec));
  engine.writeFiles = (id, files) => writeFiles(id, files.map(toSecretFile));
  await world.up({ explicitSettings: harmless, timeoutMs: 20_000 });
  return { world, settings: toSecret(harmless), secrets: ['hunter1', 'hunter2'] };
}
