/** `up` needs a port, volume or name that is in use. It names the owner, exits with code 4 and creates nothing. */
import { createServer, type AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { listenElsewhere } from '../../support/listener.js';
import {
  listResources,
  docker,
  expectFailure,
  expectNothingLeft,
  IMAGE,
  fetchStatus,
  succeed,
  up,
  useEnsembles,
  ensembleResources,
} from '../../support/scenario.js';
import { removeVolumes } from '../../support/volumes.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

/** Returns the first of several consecutive free ports below the ephemeral port range. */
async function freePorts(count: number): Promise<number> {
  for (let first = 18_000; first < 19_900; first += 20) {
    const servers = Array.from({ length: count }, () => createServer());
    const opened = await Promise.all(
      servers.map(
        (server, index) =>
          new Promise<boolean>((resolve) => {
            server.once('error', () => resolve(false));
            server.listen({ port: first + index, host: '127.0.0.1', exclusive: true }, () => resolve(true));
          }),
      ),
    );
    const ports = servers.map((server) => (server.address() as AddressInfo | null)?.port);
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
    if (opened.every(Boolean)) return ports[0] ?? first;
  }
  throw new Error('no free ports');
}

/** Starts a container that zkd does not manage, on a network that the test owns. */
async function startExternalContainer(container: string, ...options: string[]): Promise<void> {
  ensembles.defer(() => docker('rm', '--force', '--volumes', container));
  await docker('run', '--detach', '--name', container, ...options, '--entrypoint', 'sleep', IMAGE, '600');
}

describe('a port that is in use', () => {
  it('by a container: exit 4 names it, nothing is created', async () => {
    const name = ensembles.name();
    const port = await freePorts(3);
    await docker('network', 'create', `${name}-outer`);
    ensembles.defer(() => docker('network', 'rm', `${name}-outer`));
    await startExternalContainer(
      `${name}-holder`,
      '--network',
      `${name}-outer`,
      '--publish',
      `127.0.0.1:${port + 1}:80`,
    );
    const failure = await expectFailure(['cluster', 'up', name, '--client-port', String(port), '--image', IMAGE], {
      exitCode: 4,
      code: 'conflict',
      messageParts: [`Port 127.0.0.1:${port + 1} is taken by container "${name}-holder"`],
    });
    expect(failure.details).toMatchObject({ reason: 'port-taken', port: port + 1 });
    await expectNothingLeft(name);
  });

  it('by another process: exit 4 names it, nothing is created', async () => {
    const name = ensembles.name();
    const port = await freePorts(3);
    const holder = await listenElsewhere(port + 2);
    try {
      await expectFailure(['cluster', 'up', name, '--client-port', String(port), '--image', IMAGE], {
        exitCode: 4,
        code: 'conflict',
        messageParts: [`Port 127.0.0.1:${port + 2} is taken by process ${holder.pid} (${holder.command})`],
      });
      await expectNothingLeft(name);
    } finally {
      await holder.end();
    }
  });

  it('is skipped with a message if no port was specified', async () => {
    const name = ensembles.name();
    // Port 2181 may already be in use by another process, which has the same effect.
    const holder = await listenElsewhere(2181).catch(() => undefined);
    try {
      const { exitCode, stderr, stdout } = await zkd([
        'cluster',
        'up',
        name,
        '--size',
        '1',
        '--image',
        IMAGE,
        '--no-wait',
      ]);
      expect(exitCode, stderr).toBe(0);
      expect(stderr).toMatch(/Warning: Port 2181 is not free; using ports starting at \d+/);
      expect(stdout).not.toContain(':2181');
    } finally {
      await holder?.end();
    }
  });
});

describe('a name that is in use', () => {
  it('by an external volume: exit 4, nothing is created, the volume is unchanged', async () => {
    const name = ensembles.name();
    const volume = `zkd-${name}-2-data`;
    await docker('volume', 'create', volume);
    ensembles.defer(() => removeVolumes(volume));
    const messageParts = [`Volume "${volume}" exists and does not belong to ensemble "${name}"`];
    const args = ['cluster', 'up', name, '--client-port', 'auto', '--image', IMAGE];
    const failure = await expectFailure(args, { exitCode: 4, code: 'conflict', messageParts });
    expect(failure.details).toMatchObject({ volumes: [volume] });
    await expectNothingLeft(name);
    await succeed(['cluster', 'down', name, '--volumes']);
    expect(await docker('volume', 'ls', '--quiet', '--filter', `name=^${volume}$`)).toBe(volume);
  });

  it('by an external container: exit 4, the new resources are removed, the container is unchanged', async () => {
    const name = ensembles.name();
    await startExternalContainer(`zkd-${name}-2`, '--network', 'none');
    const args = ['cluster', 'up', name, '--client-port', 'auto', '--image', IMAGE];
    await expectFailure(args, {
      exitCode: 4,
      code: 'conflict',
      messageParts: [`Container name "zkd-${name}-2" is taken`],
    });
    await expectNothingLeft(name);
    expect(await docker('inspect', '--format', '{{.State.Status}}', `zkd-${name}-2`)).toBe('running');
  });

  it('by an external network: exit 4, nothing is created, the network is unchanged', async () => {
    const name = ensembles.name();
    await docker('network', 'create', `zkd-${name}`);
    ensembles.defer(() => docker('network', 'rm', `zkd-${name}`));
    const args = ['cluster', 'up', name, '--client-port', 'auto', '--image', IMAGE];
    await expectFailure(args, { exitCode: 4, code: 'conflict', messageParts: [`Network "zkd-${name}" exists`] });
    await expectNothingLeft(name);
    expect(await docker('network', 'ls', '--filter', `name=^zkd-${name}$`, '--format', '{{.Name}}')).toBe(
      `zkd-${name}`,
    );
  });

  it('a subnet that is in use: exit 4, the new resources are removed', async () => {
    const name = ensembles.name();
    await docker('network', 'create', '--subnet', '10.213.78.0/24', `${name}-outer`);
    ensembles.defer(() => docker('network', 'rm', `${name}-outer`));
    const args = ['cluster', 'up', name, '--client-port', 'auto', '--image', IMAGE, '--subnet', '10.213.78.0/25'];
    await expectFailure(args, { exitCode: 4, code: 'conflict', messageParts: [/overlap|subnet/i] });
    await expectNothingLeft(name);
  });
});

describe('down and up of a single-member ensemble', () => {
  const name = ensembles.name();
  let port = 0;

  it('down exits with code 12 and lists an external container on the network, until --force disconnects it', async () => {
    const { cluster } = await up(name, '--size', '1', '--client-port', 'auto', '--image', IMAGE, '--heap', '64m');
    port = Number(cluster.connect.split(':')[1]);
    await startExternalContainer(`${name}-guest`, '--network', `zkd-${name}`);
    const failure = await expectFailure(['cluster', 'down', name], {
      exitCode: 12,
      code: 'refused',
      messageParts: [`${name}-guest`],
    });
    expect(failure.details).toMatchObject({ containers: [`${name}-guest`], override: '--force' });
    expect(await fetchStatus(name)).toMatchObject({ healthy: true });
    await succeed(['cluster', 'down', name, '--force']);
    expect(
      await docker('inspect', '--format', '{{.State.Status}} {{len .NetworkSettings.Networks}}', `${name}-guest`),
    ).toBe('running 0');
  });

  it('up exits with code 4, names the process and keeps the data if the port is now in use', async () => {
    const holder = await listenElsewhere(port);
    try {
      await expectFailure(['cluster', 'up', name], {
        exitCode: 4,
        code: 'conflict',
        messageParts: [`Port 127.0.0.1:${port} is taken by process ${holder.pid} (${holder.command})`],
      });
    } finally {
      await holder.end();
    }
    expect(await listResources(name)).toEqual({ ...ensembleResources(name, 1), containers: [], networks: [] });
    await up(name);
    expect(await fetchStatus(name)).toMatchObject({ healthy: true });
  });

  it("never adopts another ensemble's volume", async () => {
    const volume = `zkd-${name}-2-data`;
    await docker(
      'volume',
      'create',
      '--label',
      `zkd.cluster=${name}`,
      '--label',
      'zkd.ensemble=0123456789abcdef',
      volume,
    );
    await succeed(['cluster', 'down', name, '--volumes']);
    const expectedResources = { containers: [], networks: [], volumes: [volume] };
    expect(await listResources(name)).toEqual(expectedResources);
    const args = ['cluster', 'up', name, '--size', '3', '--client-port', 'auto', '--image', IMAGE];
    await expectFailure(args, { exitCode: 4, code: 'conflict', messageParts: [volume] });
    expect(await listResources(name)).toEqual(expectedResources);
  });
});
