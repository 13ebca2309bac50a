/** The behaviour that ensembles rely on in a swarm manager. The tests run against the fake and a real engine. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ContainerSpec, Engine, SwarmHost } from '../../../src/engine/index.js';
import { ZkdError } from '../../../src/errors.js';
import { COMMANDS, PROGRAMS } from './engine-contract.js';

export interface SwarmSubject {
  readonly engine: Engine;
  /** An image with a shell. */
  readonly image: string;
}

const LABELS = { 'zkdtest.contract': 'swarm' };

export function describeSwarmContract(name: string, makeSubject: () => Promise<SwarmSubject>): void {
  describe(`containers on a swarm of ${name}`, () => {
    let engine: Engine;
    let host: SwarmHost | undefined;
    let spec: ContainerSpec;
    let network = '';
    beforeAll(async () => {
      const subject = await makeSubject();
      ({ engine } = subject);
      [host] = await engine.swarm.listHosts();
      network = await engine.createNetwork({ name: 'contract', labels: LABELS, isOverlay: true });
      const file = { name: 'contract-file', path: '/zkd/file', content: 'one', mode: 0o444 };
      spec = {
        name: 'contract-1',
        image: (await engine.findImage(subject.image))?.id ?? '',
        command: PROGRAMS.lingers,
        env: { GREETING: 'hello' },
        labels: { ...LABELS, kept: 'yes' },
        network: 'contract',
        networkAliases: [host?.name ?? ''],
        ports: [{ containerPort: 2181, hostAddress: '0.0.0.0', hostPort: 12_181 }],
        mounts: [{ volume: 'contract-1-data', target: '/data', labels: LABELS }],
        deferredRestart: 'unless-stopped',
        placement: {
          host: host?.id ?? '',
          labels: {},
          entrypoint: ['/usr/bin/env'],
          files: [file],
          secret: { name: 'contract-secret', path: '/run/secrets/contract', content: 'hidden', mode: 0o400 },
        },
      };
    });
    afterAll(() => engine.close());

    const reasonOf = (work: Promise<unknown>): Promise<unknown> =>
      work.then(
        () => undefined,
        (error: unknown) => (error instanceof ZkdError ? error.details['reason'] : error),
      );
    const idOf = async (): Promise<string> => (await engine.findContainer('contract-1'))?.id ?? '';

    it('have an available host in the list of hosts', () => {
      expect(host).toMatchObject({ unavailableReason: null, isManager: true, isLocal: true });
      expect(host?.address).toMatch(/^10\./);
    });

    it('are created with a unique name', async () => {
      const id = await engine.createContainer(spec);
      expect(await engine.findContainer('contract-1')).toMatchObject({ id, state: 'created', startedAt: null });
      expect(await reasonOf(engine.createContainer(spec))).toBe('name-taken');
      const [listed, ...others] = await engine.listContainers(LABELS);
      expect(others).toEqual([]);
      expect(listed).toMatchObject({ id, labels: spec.labels, volumes: { '/data': 'contract-1-data' }, ports: [] });
    });

    it('are started, changed in place and stopped', async () => {
      const id = await idOf();
      await engine.startContainer(id);
      expect(await engine.findContainer(id)).toMatchObject({ state: 'running', ports: spec.ports, exitCode: null });
      expect(await reasonOf(engine.removeContainer(id))).toBe('running');
      await engine.swarm.changeContainer(id, { ...spec, env: { GREETING: 'good evening' } });
      expect(await engine.findContainer(id)).toMatchObject({ state: 'running', env: { GREETING: 'good evening' } });
      await engine.stopContainer(id);
      expect(await engine.findContainer(id)).toMatchObject({ id, state: 'exited' });
    });

    it('can run a command in a sidecar', async () => {
      const { exitCode, stdout, stderr } = await engine.swarm.execInSidecar(await idOf(), {
        command: COMMANDS.writesOutput,
      });
      expect([exitCode, String(stdout).trim(), String(stderr).trim()]).toEqual([4, 'out', 'err']);
    });

    it('are not needed to store a secret, which keeps its first content', async () => {
      const { swarm } = engine;
      const read = () =>
        swarm.readSecret('contract-keys', { image: spec.image, folders: ['/data', '/datalog', '/logs'] });
      expect([
        await swarm.createSecret('contract-keys', 'one'),
        await swarm.createSecret('contract-keys', 'two'),
      ]).toEqual([true, false]);
      expect(await read()).toBe('one');
      await swarm.removeSecret('contract-keys');
      await swarm.removeSecret('contract-keys');
      expect(await read()).toBeUndefined();
    });

    it('leave their labelled volumes behind until those are removed', async () => {
      await engine.removeContainer(await idOf());
      await engine.createVolume('contract-note', { ...LABELS, note: 'x' }, { isShared: true });
      const names = async (): Promise<string[]> =>
        (await engine.listVolumes({ labels: LABELS })).map((volume) => volume.name).sort();
      expect(await names()).toEqual(['contract-1-data', 'contract-note']);
      await Promise.all((await names()).map((volume) => engine.removeVolume(volume)));
      expect(await names()).toEqual([]);
      await engine.removeNetwork(network);
      expect(await engine.listNetworks({ name: 'contract' })).toEqual([]);
    });
  });
}
