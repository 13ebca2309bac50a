/** The file of `--client-config`. It is read only once for a command, because it may be a pipe. */
import { Lazy } from '../../runtime/async/lazy.js';
import { loadClientConfig, type ClientConfig } from '../../servers/connection/index.js';

export type Warn = (text: string) => void;

export type ClientConfigSource = (warn: Warn) => Promise<ClientConfig>;

export function clientConfigSource(file: string | undefined): ClientConfigSource | undefined {
  if (file === undefined) return undefined;
  const config = new Lazy<ClientConfig>();
  return (warn) =>
    config.get(async () => {
      const { readClientConfig } = await loadClientConfig();
      return readClientConfig(file, warn);
    });
}
