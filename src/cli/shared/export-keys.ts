/** Prints the keys of `config export` and `config get APP`. */
import { findSecrets, formatYaml, type Configuration } from '../../services/configuration/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Output } from '../output/output.js';
import { dataDocument } from '../render/znode/znode.js';

interface ExportedKey {
  readonly key: string;
  /** The value as text, or null if it is binary or secret. */
  readonly value: string | null;
  readonly base64: string | null;
  readonly secret: boolean;
}

export interface ExportResult {
  readonly keys: readonly ExportedKey[];
  readonly version: number;
}

export interface ExportSource {
  readonly configuration: Configuration;
  /** The keys whose values are concealed. */
  readonly secrets: ReadonlySet<string>;
}

export async function concealSecrets(session: ZooKeeperSession, configuration: Configuration): Promise<ExportSource> {
  const { root, keys: known } = configuration;
  const secrets = await findSecrets(session, { root, keys: [...known.keys()], known });
  return { configuration, secrets };
}

/** Prints the keys as YAML, unless the output is JSON, and returns their document. */
export async function exportKeys({ configuration, secrets }: ExportSource, output: Output): Promise<ExportResult> {
  const { keys, revision } = configuration;
  const values = Array.from(keys.values(), ({ key, value }) => [key, secrets.has(key) ? null : value] as const);
  if (!output.isJson) await output.writeFile(await formatYaml(new Map(values)));
  const exported = values.map(([key, value]) => {
    const { data, base64 } = value === null ? { data: null, base64: null } : dataDocument(value);
    return { key, value: data, base64, secret: value === null };
  });
  return { keys: exported, version: revision };
}
