import { expect, it } from 'vitest';
import { DockerClient } from '../../../src/engine/docker/client.js';
import { exposesLoopbackPorts } from '../../../src/engine/docker/loopback-ports.js';

const SERVER = { Name: 'build', OperatingSystem: 'Debian GNU/Linux 12', KernelVersion: '6.1.0', SecurityOptions: null };

const engineWith = (facts: object, isPodman = false): DockerClient =>
  new DockerClient(async () => ({ ...SERVER, Version: '27.5.1', ...facts }), isPodman ? '5.8.2' : undefined);

it.each(['20.10.24+dfsg1', '27.5.1'])('Docker %s exposes the ports on 127.0.0.1', async (Version) => {
  expect(await exposesLoopbackPorts(engineWith({ Version }))).toBe(true);
});

it.each([
  { Version: '28.0.0' },
  { SecurityOptions: ['name=seccomp,profile=builtin', 'name=rootless'] },
  { OperatingSystem: 'Docker Desktop' },
  { OperatingSystem: 'OrbStack' },
  { KernelVersion: '5.15.167.4-microsoft-standard-WSL2' },
  { Name: 'colima' },
])('an engine with %j does not expose them', async (facts) => {
  expect(await exposesLoopbackPorts(engineWith(facts))).toBe(false);
});

it('the version of podman is not taken for one of Docker', async () => {
  expect(await exposesLoopbackPorts(engineWith({ Version: '5.4.2' }, true))).toBe(false);
});
