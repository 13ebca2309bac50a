/** The sockets on which members listen. The short form is in test/e2e/cluster/server-settings.test.ts. */
import { afterEach, describe, expect, it } from 'vitest';
import { IMAGE_3_8 } from '../support/images.js';
import { listeningPorts } from '../support/listening-ports.js';
import { docker, IMAGE, up, useEnsembles, type Cluster, type Member } from '../support/scenario.js';

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

const QUORUM_PORT = 2888;
const ELECTION_PORT = 3888;
const JMX_PORT = 9010;

async function start(image: string, flags: readonly string[]): Promise<Cluster> {
  return (await up(ensembles.name(), '--image', image, '--client-port', 'auto', '--timeout', '5m', ...flags)).cluster;
}

function expectedPorts({ internalAddress, mode }: Member): number[] {
  const ports = [Number(internalAddress.split(':')[1])];
  if (mode !== 'standalone') ports.push(ELECTION_PORT);
  if (mode === 'leader') ports.push(QUORUM_PORT);
  return ports.sort((a, b) => a - b);
}

describe('members listen only for clients, followers and elections', () => {
  it.each([
    [IMAGE, '--size 1 --heap 64m'],
    [IMAGE, '--size 1 --heap 1100m --secure'],
    [IMAGE, '--size 1 --heap 64m --secure --allow-plain'],
    [IMAGE, '--size 1 --heap 2g --ephemeral --alias zookeeper --java-options=-XX:+UseG1GC'],
    [IMAGE, '--size 2 --observers 1 --heap 1100m'],
    [IMAGE, '--size 2 --observers 1 --heap 64m --secure'],
    [IMAGE_3_8, '--size 1 --growable --heap 1100m'],
    [IMAGE_3_8, '--size 2 --heap 1100m --secure'],
  ])('with %s and %s', async (image, flags) => {
    const { members } = await start(image, flags.split(' '));
    for (const member of members) expect(await listeningPorts(member.container)).toEqual(expectedPorts(member));
  });
});

it.each(['64m', '1100m'])(
  'a member with a heap of %s listens on the JMX port that its Java options set',
  async (heap) => {
    const properties = [`port=${JMX_PORT}`, `rmi.port=${JMX_PORT}`, 'authenticate=false', 'ssl=false'];
    const options = properties.map((property) => `-Dcom.sun.management.jmxremote.${property}`).join(' ');
    const { name } = await start(IMAGE, ['--size', '1', '--heap', heap, `--java-options=${options}`]);
    expect(await listeningPorts(`zkd-${name}-1`)).toContain(JMX_PORT);
    // Java adds a port for local tools, which this option would open to other hosts.
    expect(await docker('exec', `zkd-${name}-1`, 'cat', '/proc/1/cmdline')).not.toContain('local.only=false');
  },
);
