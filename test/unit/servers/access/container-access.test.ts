import { describe, expect, it } from 'vitest';
import { ContainerAccess, readProcessFacts, runScript, Unavailable } from '../../../../src/servers/access/index.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { describeContainerAccessContract } from '../../../support/contracts/container-access-contract.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

const IMAGE = 'zookeeper';

function createEngine(): FakeEngine {
  const engine = new FakeEngine();
  engine.addImage(IMAGE, { volumes: ['/data'] });
  engine.onStart = ({ id }) => engine.log(id, 'started');
  engine.onStop = () => 3;
  engine.onExec = () => ({ stdout: Buffer.from("it's+$HOME") });
  return engine;
}

async function startServer(): Promise<{ engine: FakeEngine; id: string; server: ContainerAccess }> {
  const engine = createEngine();
  const id = await engine.createContainer({ name: 'zoo', image: IMAGE });
  await engine.startContainer(id);
  return { engine, id, server: new ContainerAccess(engine, id) };
}

describeContainerAccessContract('FakeEngine', {
  image: IMAGE,
  openEngine: async () => createEngine(),
  async appendToLog(engine, id, lines) {
    for (const line of lines) engine.log(id, line);
  },
});

describe('a container that was already inspected', () => {
  it('reports its state, and why it has no shell, without another request', async () => {
    const { engine, id } = await startServer();
    await engine.pauseContainer(id);
    const server = new ContainerAccess(engine, (await engine.findContainer(id)) ?? expect.fail());
    const requests = engine.calls.length;
    expect(await server.readRuntime()).toMatchObject({ name: 'zoo', state: 'paused' });
    expect(await readProcessFacts(server)).toMatchObject({ reason: 'its container is paused' });
    expect(engine.calls).toHaveLength(requests);
  });
});

describe('a script', () => {
  useQuickTime();

  it.each([
    ['exits', () => 127],
    ['does not respond', () => new Promise<number>(() => undefined)],
  ])('is unavailable if the shell %s, and that shell is closed', async (_, shell) => {
    const { engine, server } = await startServer();
    engine.onAttach = () => shell;
    expect(await runScript(server, 'true')).toBeInstanceOf(Unavailable);
    expect(engine.attached[0]?.calls).toContain('close');
  });
});

describe("the facts of a server's process", () => {
  async function readFacts(...lines: string[]): ReturnType<typeof readProcessFacts> {
    const { engine, server } = await startServer();
    engine.onExec = () => ({ stdout: Buffer.from(lines.join('\n')) });
    return readProcessFacts(server);
  }

  it('include its disks and loopback ports', async () => {
    expect(
      await readFacts('dataDir=/data', 'disk /data/zk=/dev/vda 30 10 20 34% /data', 'loopback 2181=yes'),
    ).toMatchObject({
      disks: [{ folder: '/data/zk', device: '/dev/vda', mountPoint: '/data', usedBytes: 10_240, freeBytes: 20_480 }],
      loopbackPorts: [2181],
    });
  });

  it('leave out a disk for which df has failed', async () => {
    expect(await readFacts('dataDir=/data', 'disk /a=/dev/vda 30 10 20 34% /', 'disk /b=')).toMatchObject({
      disks: [{ folder: '/a' }],
    });
  });

  it('are unavailable if the script finds no server', async () => {
    expect(await readFacts()).toBeInstanceOf(Unavailable);
  });
});
