/** `cluster status --connect` does not present guesses or balancers as members. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import type { FourLetterProbe } from '../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

const MEMBERS = '127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183';
const BALANCER_PORT = 2190;
const TLS_PORT = 2281;
const HTTP_PORT = 8080;

async function status(connect: string): Promise<string> {
  const world = createWorld();
  await world.up({ name: 'zk', explicitSettings: { size: 3, clientPort: 2181 } });
  const { probe } = world.zooKeeper;
  let turn = 0;
  const portOf = (port: number): number => (port === BALANCER_PORT ? 2181 + ((turn += 1) % 3) : port);
  const askWord: FourLetterProbe = async (address, word, options) => {
    if (address.port === HTTP_PORT) return 'HTTP/1.1 400 Bad Request';
    if (address.port !== TLS_PORT) return probe({ ...address, port: portOf(address.port) }, word, options);
    if (address.tls) return 'Mode: leader';
    throw new ZkdError('zookeeper-unavailable', 'no answer', { details: { reason: 'silent' } });
  };
  const roundTrip: typeof probe.roundTrip = (address, options) =>
    probe.roundTrip({ ...address, port: portOf(address.port) }, options);
  const queryServer = Object.assign(askWord, { roundTrip });
  return (await runCommand('cluster:status', ['--connect', connect], world, { queryServer })).stdout;
}

describe('the status of external servers', () => {
  it('does not show a balancer as a member', async () => {
    const stdout = await status(`127.0.0.1:${BALANCER_PORT},${MEMBERS}`);
    expect(stdout).toMatch(/^- +balancer /m);
    expect(stdout).not.toContain('guessed');
  });

  it('warns that the id of an unresponsive server is a guess', async () => {
    expect(await status('127.0.0.1:2181,127.0.0.1:2199')).toMatch(/guessed .*: 127\.0\.0\.1:2199$/m);
  });

  it('does not blame the quorum if another kind of server responds', async () => {
    expect(await status(`127.0.0.1:${HTTP_PORT}`)).toContain('it may not be a ZooKeeper server');
  });

  it('names a TLS port as the cause', async () => {
    expect(await status(`127.0.0.1:${TLS_PORT}`)).toContain('member 1: it requires TLS: use --tls-ca');
  });
});
