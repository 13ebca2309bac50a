/** Checks whether a stopped container could start. For its own members, zkd does that when it starts them. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import { readContainerStartFacts } from '../../../servers/access/index.js';
import { setupOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import type { ExaminationContext } from './examine-server.js';

export async function examineStart(server: ServerFacts, { queryEngine }: ExaminationContext): Promise<ServerFacts> {
  const { runtime } = server;
  if (!runtime?.container || runtime.state !== 'stopped' || runtime.ensemble !== undefined) return server;
  const folders = setupOf(server)?.dataFolders ?? [];
  const containerStart = await queryEngine((engine) =>
    readContainerStartFacts(engine, runtime.name, folders).catch(ignoreError('What zkd cannot check is not blamed')),
  );
  return { ...server, containerStart };
}
