/** Prints the keys of `config export` and `config get APP`. */
import {
  findEmptyCollections,
  findSecrets,
  formatYaml,
  selectReadableCollections,
  type Configuration,
  type CollectionType,
  type ValueType,
  type YamlValue,
} from '../../services/configuration/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Output } from '../output/output.js';
import { dataDocument } from '../render/znode/znode.js';
import { reportDeniedTypes } from './denied-types.js';

interface ExportedKey {
  readonly key: string;
  /** The value as text, or null if it is binary or secret. */
  readonly value: string | null;
  readonly base64: string | null;
  readonly secret: boolean;
  /** Null if the key has no stored type, or is secret. */
  readonly type: ValueType | null;
}

export interface ExportResult {
  readonly keys: readonly ExportedKey[];
  /** The lists and empty objects, except secret ones that are empty, and those with unreadable keys. */
  readonly collections: readonly { readonly key: string; readonly type: CollectionType }[];
  readonly version: number;
}

export interface ExportSource {
  readonly configuration: Configuration;
  /** The keys, empty lists and empty objects whose values are concealed. */
  readonly secrets: ReadonlySet<string>;
}

export async function concealSecrets(session: ZooKeeperSession, configuration: Configuration): Promise<ExportSource> {
  const { root, keys: known, collections } = configuration;
  const keys = [...known.keys(), ...findEmptyCollections(collections, known).keys()];
  const secrets = await findSecrets(session, { root, keys, known });
  return { configuration, secrets };
}

/** Prints the keys as YAML, unless the output is JSON, and returns their document. */
export async function exportKeys({ configuration, secrets }: ExportSource, output: Output): Promise<ExportResult> {
  const { keys, revision, deniedTypes = [] } = configuration;
  reportDeniedTypes(deniedTypes, output);
  const values = new Map<string, YamlValue>(keys);
  for (const key of secrets) values.set(key, { value: null });
  const collections = new Map([...selectReadableCollections(configuration)].filter(([key]) => !secrets.has(key)));
  if (!output.isJson) await output.writeFile(await formatYaml(values, { collections, isExport: true }));
  const exported = Array.from(keys.values(), ({ key, value, type = null }): ExportedKey => {
    if (secrets.has(key)) return { key, value: null, base64: null, secret: true, type: null };
    const { data, base64 } = dataDocument(value);
    return { key, value: data, base64, secret: false, type };
  });
  const listed = Array.from(collections, ([key, type]) => ({ key, type }));
  return { keys: exported, collections: listed, version: revision };
}
