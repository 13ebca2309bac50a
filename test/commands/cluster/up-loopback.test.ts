/** `cluster up` on an engine that lets other hosts reach the ports on 127.0.0.1. */
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createChangeWorld } from '../../support/worlds/change-world.js';

useFakeHostPorts();

it('confines new and replaced members, and replaces none for that reason', async () => {
  const { engine, run, prepare } = await createChangeWorld();
  const sysctlsOf = (container: string): unknown => engine.container(container).spec.sysctls;
  engine.isBeforeDocker28 = true;
  expect(await run('cluster:up', 'zk')).toMatchObject({ exitCode: 0, mutations: [] });
  expect(sysctlsOf('zkd-zk-1')).toBeUndefined();

  await prepare('cluster:up', 'zk --heap 128m --yes');
  await prepare('cluster:up', 'new --size 1 --client-port auto');
  for (const container of ['zkd-zk-1', 'zkd-new-1'])
    expect(sysctlsOf(container)).toEqual({ 'net.ipv4.ip_default_ttl': '1' });
});
