/** Deliveries into missing folders, on Docker and on podman. */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { openEngine, type ContainerSpec, type Engine } from '../../../../src/engine/index.js';
import type { ContainerOutcome } from '../../../../src/services/configuration/delivery/container-delivery.js';
import { deliverIntoStoppedContainer } from '../../../../src/services/configuration/delivery/into-stopped-container.js';
import { startPodman } from '../../../support/machines/podman.js';

const IMAGE = 'zkd/haproxy:2.6';

for (const kind of ['Docker', 'podman'])
  describe(`a missing folder on ${kind}`, { tags: kind === 'podman' ? ['podman'] : [] }, () => {
    const resources = new AsyncDisposableStack();
    let engine: Engine;
    let id: string;

    beforeAll(async () => {
      const podman = kind === 'podman' ? await startPodman([IMAGE]) : undefined;
      resources.defer(() => podman?.close());
      engine = await openEngine({ dockerHost: podman?.env.DOCKER_HOST });
      resources.defer(() => engine.close());
    });
    afterAll(() => resources.disposeAsync());

    async function create(spec: Partial<ContainerSpec> = {}): Promise<void> {
      const name = `zkdtest-folders-${crypto.randomUUID()}`;
      const program = { image: IMAGE, network: 'none', user: '1000:1000', entrypoint: ['sleep', '600'] };
      id = await engine.createContainer({ name, ...program, ...spec });
      onTestFinished(() => engine.removeContainer(name, { force: true, anonymousVolumes: true }));
    }

    async function shell(script: string, user?: string): Promise<string> {
      const { stdout, stderr } = await engine.exec(id, { command: ['sh', '-c', script], user });
      return `${stdout.toString()}${stderr.toString()}`;
    }

    function deliver(...paths: string[]): Promise<ContainerOutcome> {
      const file = { container: id, paths, content: Buffer.from('new\n'), owner: {}, isSecret: false };
      const rules = { after: { kind: 'nothing' }, timeoutMs: 20_000, isOutOfService: true } as const;
      const { signal } = new AbortController();
      return deliverIntoStoppedContainer(engine, { ...file, ...rules, hasApplied: () => false, signal }, true);
    }

    it('is created before the first start and after a stop, and a normal user can read its file', async () => {
      await create();
      await deliver('/tmp/a/b/file', '/opt/shop/file');
      await engine.startContainer(id);
      await engine.stopContainer(id, { timeoutMs: 0 });
      await deliver('/etc/shop/file');
      await engine.startContainer(id);
      expect(await shell('cat /tmp/a/b/file /opt/shop/file /etc/shop/file')).toBe('new\nnew\nnew\n');
      expect(await shell('stat -c "%a %u" /tmp /tmp/a /tmp/a/b')).toBe('1777 0\n755 0\n755 0\n');
    });

    it('is created behind a symbolic link, whose target keeps its mode and owner', async () => {
      await create();
      await engine.startContainer(id);
      await shell('mkdir -m 750 /own && chown 1000 /own && ln -s ../own /etc/own', '0');
      await deliver('/etc/own/a/file');
      expect(await shell('cat /own/a/file && stat -c "%a %u" /own /etc/own')).toBe('new\n750 1000\n777 0\n');
    });

    // Podman reports such a link as missing.
    if (kind === 'Docker')
      it('is created as the target of a link that leads nowhere', async () => {
        await create();
        await engine.startContainer(id);
        await shell('ln -s /own/x /etc/own', '0');
        await deliver('/etc/own/file');
        expect(await shell('cat /own/x/file')).toBe('new\n');
      });

    it('is not created underneath a tmpfs, where the program would not see it', async () => {
      await create({ tmpfs: { '/tmp': '' } });
      await engine.startContainer(id);
      await shell('ln -s /tmp /etc/tmp', '0');
      await expect(deliver('/tmp/secrets/file')).rejects.toThrow('in a tmpfs');
      await expect(deliver('/etc/tmp/secrets/file')).rejects.toThrow('in a tmpfs');
    });

    it('is not needed for a file directly in a tmpfs, which only podman can write', async () => {
      await create({ tmpfs: { '/tmp': '' } });
      await engine.startContainer(id);
      await deliver('/opt/file');
      const outcome = await deliver('/tmp/file').then(() => shell('cat /tmp/file'), String);
      expect(outcome).toContain(kind === 'podman' ? 'new\n' : 'cannot write /tmp/file in a tmpfs');
    });

    if (kind === 'Docker')
      it('counts as a tmpfs also if its mount point is named through a link', async () => {
        await create({ tmpfs: { '/sbin': '' }, mounts: [{ target: '/sbin/app' }] });
        await engine.startContainer(id);
        await shell('ln -s /usr/sbin/own /etc/own', '0');
        await expect(deliver('/usr/sbin/file')).rejects.toThrow('in a tmpfs');
        await deliver('/sbin/app/file', '/etc/own');
        expect(await shell('cat /sbin/app/file /etc/own')).toBe('new\nnew\n');
      });
  });
