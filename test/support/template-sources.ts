/** Builds the data that templates are rendered with in tests. */
import { parseKey } from '../../src/services/configuration/store/keys.js';
import type { Sources } from '../../src/services/configuration/templates/template-data.js';

export interface SourcesSpec {
  readonly keys?: Readonly<Record<string, string | Uint8Array>>;
  readonly denied?: readonly string[];
  /** The instances of each service below `/docker`, as `address:port`. */
  readonly services?: Readonly<Record<string, readonly string[]>>;
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * Returns the sources for a template. The id, tag and zone of an instance are derived from its position in the list.
 */
export function sourcesOf({ keys = {}, denied = [], services = {}, env = {} }: SourcesSpec): Sources {
  const entries = Object.entries(keys).map(([text, value]) => {
    const key = parseKey(text);
    const path = `/config/${key.replaceAll('.', '/')}`;
    return [key, { key, path, value: Buffer.from(value), version: 0, mtime: '2026-01-01T00:00:00.000Z' }] as const;
  });
  const instances = Object.entries(services).map(([name, addresses]) => {
    const described = addresses.map((text, index) => {
      const [address = '', port] = text.split(':');
      return {
        id: `${name}-${index + 1}`,
        address,
        port: Number(port),
        tags: [`t${index + 1}`],
        metadata: { zone: `z${index + 1}` },
        usable: true,
      };
    });
    return [name, described] as const;
  });
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : 1));
  const below = (root: string): string[] => denied.filter((path) => path === root || path.startsWith(`${root}/`));
  return {
    configuration: {
      root: '/config',
      revision: 1,
      keys: new Map(sorted),
      collections: new Map(),
      denied: below('/config'),
    },
    services: new Map(instances),
    registry: { root: '/docker', denied: below('/docker') },
    env,
  };
}
