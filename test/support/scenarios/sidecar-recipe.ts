/** Runs the manual's recipe for clients without TLS. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { freePort } from '../free-port.js';
import { docker, type Ensembles } from '../scenario.js';
import { codeBlocksOf, readManual } from './manual-section.js';

const ZKD = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));

export interface SidecarRequest {
  readonly cluster: string;
  /** The folder that has `users/shop`. */
  readonly folder: string;
  /** The container of the client. Without it, the client runs on this host. */
  readonly client?: string;
}

/** Starts the sidecar, and returns its address. Only names, the image and the port differ from the manual. */
export async function startSidecar({ cluster, folder, client }: SidecarRequest, ensembles: Ensembles): Promise<string> {
  const section = readManual('docs/security.md', 'Connect a client without TLS');
  const [recipe = '', variant = ''] = codeBlocksOf(section, 'sh').map((code) => code.trimEnd());
  const lines = recipe.split('\n');
  if (client) lines[1] = variant.replace('container:shop', `container:${client}`).replace('env zk', `env ${cluster}`);
  const name = `${client ?? cluster}-sidecar`;
  const port = await freePort();
  const script = lines
    .join('\n')
    .replace('shop-zk', name)
    .replace('haproxy:2.6', 'zkd/haproxy:2.6')
    .replace('12181', String(port));
  ensembles.defer(() => docker('rm', '--force', name));
  await execa('sh', ['-ec', `zkd() { "$0" "${ZKD}" "$@"; }\n${script}`, process.execPath], { cwd: folder });
  return `127.0.0.1:${port}`;
}
