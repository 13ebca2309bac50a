import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { ExternalServers } from '../../support/worlds/external-servers-world.js';

useFakeHostPorts();

let servers: ExternalServers;
beforeEach(async () => {
  servers = await ExternalServers.create();
});

describe('cluster restore', () => {
  it.each([
    [['zk.tar.gz', 'prod', '--replace'], 'zkd znode restore PATH --backup zk.tar.gz --cluster prod'],
    [['copy', '--from-cluster', 'prod'], 'zkd cluster backup prod prod.tar.gz'],
  ])('says what to do instead of %j', async (args, suggestion) => {
    await servers.run('remote:add', ['prod', '--connect', servers.connect]);
    const { exitCode, stderr } = await servers.run('cluster:restore', args);
    expect(exitCode).toBe(2);
    expect(stderr).toContain(`${suggestion}\n`);
    expect(stderr).not.toContain('remote rm');
  });
});
