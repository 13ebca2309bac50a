/** The contract of `ServerAccess` for containers, and what only they provide. It runs on the fake and a real engine. */
import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Engine } from '../../../src/engine/index.js';
import { MIB } from '../../../src/runtime/bytes.js';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { CopyingContainerAccess } from '../../../src/servers/access/copying-container-access.js';
import { ContainerAccess, ifAvailable, requireAvailable } from '../../../src/servers/access/index.js';
import {
  DATA_FILE,
  describeLostServer,
  describeRunningServer,
  INTACT_FOLDER,
  readFolder,
  type ContractServer,
} from './server-access-contract.js';

/** Logs a line, and exits with 3 on TERM. */
const SERVER_PROGRAM = ['sh', '-c', 'trap "exit 3" TERM; echo started; while :; do sleep 0.05; done'];

interface ContainerSetup<E extends Engine> {
  /** The image has bash, and declares `/data` as a volume. */
  readonly image: string;
  openEngine(): Promise<E>;
  appendToLog(engine: E, id: string, lines: readonly string[]): Promise<void>;
}

interface ContainerServer extends ContractServer {
  readonly copyingAccess: CopyingContainerAccess;
  close(): Promise<void>;
}

async function startServer<E extends Engine>(setup: ContainerSetup<E>): Promise<ContainerServer> {
  const engine = await setup.openEngine();
  const run = `t${randomBytes(4).toString('hex')}`;
  const id = await engine.createContainer({
    name: `zkd-${run}`,
    image: setup.image,
    entrypoint: SERVER_PROGRAM,
    labels: { 'zkd.test': run },
    network: 'none',
    memoryBytes: 64 * MIB,
  });
  await engine.writeFiles(id, [{ path: '/data/log.1', content: DATA_FILE, mode: 0o644, uid: 0, gid: 0 }]);
  await engine.startContainer(id);
  const access = new ContainerAccess(engine, id);
  await retryUntil(async () => ifAvailable(await access.readLog())?.lines[0], { timeoutMs: 20_000, intervalMs: 20 });
  const remove = async (): Promise<void> => {
    await engine.removeContainer(id, { force: true, anonymousVolumes: true });
  };
  return {
    access,
    copyingAccess: new CopyingContainerAccess(engine, id, () => undefined),
    folder: '/data',
    appendToLog: (lines) => setup.appendToLog(engine, id, lines),
    async stop() {
      await engine.stopContainer(id);
      return 'started';
    },
    remove,
    async close() {
      await remove();
      await engine.close();
    },
  };
}

export function describeContainerAccessContract<E extends Engine>(name: string, setup: ContainerSetup<E>): void {
  describe(`a server in a container of ${name}`, () => {
    let server: ContainerServer;
    beforeAll(async () => {
      server = await startServer(setup);
      return () => server.close();
    });

    describeRunningServer(() => server);
    describeLostServer(() => server);

    it('has its settings, its exit code and copies of its files after it has stopped', async () => {
      const stopped = await startServer(setup);
      onTestFinished(() => stopped.close());
      await stopped.stop();
      expect(await stopped.access.readRuntime()).toMatchObject({
        exitCode: 3,
        isOutOfMemory: false,
        memoryLimitBytes: 64 * MIB,
        anonymousVolumes: expect.arrayContaining(['/data']) as string[],
      });
      const files = await readFolder(stopped.access, '/data');
      expect(() => requireAvailable(files)).toThrow(
        expect.objectContaining({ details: expect.objectContaining({ reason: 'not-running' }) as object }),
      );
      expect(await readFolder(stopped.copyingAccess, '/data')).toEqual(INTACT_FOLDER);
    });
  });
}
