/** Reads the `proxies` of docker's config.json, which docker and compose pass to new containers as variables. */
import { messageOf } from '../errors.js';
import { getEntry, getField, readDockerConfig, type Machine } from './docker-config.js';
import type { EngineConnection } from './endpoint.js';
import type { Proxies } from './engine.js';

const VARIABLES_BY_FIELD = {
  httpProxy: 'HTTP_PROXY',
  httpsProxy: 'HTTPS_PROXY',
  ftpProxy: 'FTP_PROXY',
  allProxy: 'ALL_PROXY',
  noProxy: 'NO_PROXY',
} as const;

/** Returns the proxies of an engine's own entry, or else the default ones. */
export function readProxies(connection: EngineConnection, machine: Machine): Proxies {
  let entries: unknown;
  try {
    entries = getField(readDockerConfig(machine), 'proxies');
  } catch (error) {
    return { variables: {}, problem: messageOf(error) };
  }
  const keys = [...listUrls(connection), 'default'];
  const entry = keys.map((key) => getEntry(entries, key)).find((found) => found !== undefined);
  return { variables: toVariables(entry) };
}

/** docker adds the default port to DOCKER_HOST before it looks for the entry, but not to the URL of a context. */
function listUrls({ endpoint, transport }: EngineConnection): string[] {
  if (transport.kind !== 'tcp') return [endpoint.url];
  const { host, port, basePath = '' } = transport;
  const bracketedHost = host.includes(':') ? `[${host}]` : host;
  return [`tcp://${bracketedHost}:${port}${basePath}`, endpoint.url];
}

function toVariables(entry: unknown): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const [field, name] of Object.entries(VARIABLES_BY_FIELD)) {
    const value = getField(entry, field);
    if (typeof value !== 'string' || value === '') continue;
    variables[name] = value;
    variables[name.toLowerCase()] = value;
  }
  return variables;
}
