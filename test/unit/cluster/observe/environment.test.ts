import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatEnvironment, readEnvironment, type Environment } from '../../../../src/cluster/observe/environment.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';
import { failureOf } from '../../../support/failure-of.js';

useFakeHostPorts();

const ENVIRONMENT: Environment = {
  ZKD_CONNECT: '127.0.0.1:2181,127.0.0.1:2182',
  ZKD_CLUSTER: 'zk',
  ZOOKEEPER_INTERNAL_CONNECT: 'zkd-zk-1:2181,zkd-zk-2:2182',
  HOSTS_ENTRY: '127.0.0.1 zkd-zk-1 zkd-zk-2',
};

/**
 * Evaluates a line `export KEY='...'` as a POSIX shell would. Returns undefined if the value has anything but quoted
 * text and escaped quotes.
 */
function evaluate(line: string): [string, string] | undefined {
  const match = /^export ([A-Z_]+)=((?:'[^']*'|\\')*)$/.exec(line);
  if (!match) return undefined;
  const [, key = '', quoted = ''] = match;
  return [key, quoted.replace(/'([^']*)'|\\'/g, (part, inside?: string) => (part === "\\'" ? "'" : (inside ?? '')))];
}

describe('the formatted environment', () => {
  it('has an export for each variable in the shell format', () => {
    expect(formatEnvironment(ENVIRONMENT, 'shell')).toBe(`export ZKD_CONNECT='127.0.0.1:2181,127.0.0.1:2182'
export ZKD_CLUSTER='zk'
export ZOOKEEPER_INTERNAL_CONNECT='zkd-zk-1:2181,zkd-zk-2:2182'
export HOSTS_ENTRY='127.0.0.1 zkd-zk-1 zkd-zk-2'`);
  });

  it('is safe to eval with any value', async () => {
    const nasty = fc.string({
      unit: fc.constantFrom("'", '"', '$', '`', '\\', '(', ')', ';', '&', '|', ' ', '!', '*', '#', '~', 'x'),
    });
    await fc.assert(
      fc.property(nasty, nasty, (connect, hosts) => {
        const lines = formatEnvironment({ ...ENVIRONMENT, ZKD_CONNECT: connect, HOSTS_ENTRY: hosts }, 'shell').split(
          '\n',
        );
        const values = Object.fromEntries(lines.map((line) => evaluate(line) ?? [`not safe: ${line}`, '']));
        expect(values).toEqual({ ...ENVIRONMENT, ZKD_CONNECT: connect, HOSTS_ENTRY: hosts });
      }),
    );
  });

  it('keeps its values when a real shell evaluates it', () => {
    const odd = `it's "$HOME" \`id\` \\ $(id) ; & | > * ? # ! ~ \n\t end`;
    const text = formatEnvironment({ ...ENVIRONMENT, ZKD_CONNECT: odd, HOSTS_ENTRY: "'" }, 'shell');
    const script = 'eval "$1"; printf "%s" "$ZKD_CONNECT|$HOSTS_ENTRY|$ZKD_CLUSTER"';
    for (const shell of ['sh', 'bash']) {
      expect(execFileSync(shell, ['-euc', script, shell, text], { encoding: 'utf8' })).toBe(`${odd}|'|zk`);
    }
  });

  it('has unquoted KEY=value lines in the github format', () => {
    expect(formatEnvironment(ENVIRONMENT, 'github').split('\n')).toEqual(
      Object.entries(ENVIRONMENT).map(([key, value]) => `${key}=${String(value)}`),
    );
  });

  it('has one line per variable in the dotenv format', () => {
    const lines = formatEnvironment(ENVIRONMENT, 'dotenv').split('\n');
    expect(lines.map((line) => line.split('=')[0])).toEqual(Object.keys(ENVIRONMENT));
    expect(lines[1]).toMatch(/^ZKD_CLUSTER="?zk"?$/);
  });

  it('can be parsed again in the JSON format', () =>
    expect(JSON.parse(formatEnvironment(ENVIRONMENT, 'json'))).toEqual(ENVIRONMENT));
});

describe('reading the environment', () => {
  it('needs an ensemble, but no running member', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 2 } });
    expect(await readEnvironment(world.engine, 'zk')).toEqual(ENVIRONMENT);
    await world.down();
    expect(await readEnvironment(world.engine, 'zk')).toEqual(ENVIRONMENT);
    expect((await failureOf(readEnvironment(world.engine, 'other'))).code).toBe('not-found');
  });

  it("returns the members' own names and no hosts entry in a container on their network", async () => {
    const world = createWorld();
    await world.runInContainer('job');
    await world.up({ explicitSettings: { size: 2, network: 'job' } });
    expect(await readEnvironment(world.engine, 'zk')).toEqual({
      ...ENVIRONMENT,
      ZKD_CONNECT: ENVIRONMENT.ZOOKEEPER_INTERNAL_CONNECT,
      HOSTS_ENTRY: '',
    });
  });

  it('rejects with a suggestion if the members are unreachable', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 2 } });
    await world.runInContainer('bridge');
    const failure = await failureOf(readEnvironment(world.engine, 'zk'));
    expect(failure).toMatchObject({ code: 'zookeeper-unavailable', details: { reason: 'out-of-reach' } });
    expect(failure.suggestions[0]).toEqual('docker network connect zkd-zk ci');
  });

  it('returns 127.0.0.1 for the bind address 0.0.0.0, and the host of a remote engine', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1, bind: '0.0.0.0' } });
    expect((await readEnvironment(world.engine, 'zk')).ZKD_CONNECT).toBe('127.0.0.1:2181');
    world.engine.endpoint = { kind: 'ssh', url: 'ssh://me@far', remoteHost: 'far', source: 'a test' };
    expect(await readEnvironment(world.engine, 'zk')).toMatchObject({
      ZKD_CONNECT: 'far:2181',
      ZOOKEEPER_INTERNAL_CONNECT: 'zkd-zk-1:2181',
    });
    world.engine.endpoint = { kind: 'tcp', url: 'tcp://[fd00::5]:2376', remoteHost: 'fd00::5', source: 'a test' };
    expect(await readEnvironment(world.engine, 'zk')).toMatchObject({
      ZKD_CONNECT: '[fd00::5]:2181',
      HOSTS_ENTRY: 'fd00::5 zkd-zk-1',
    });
  });
});

describe('reading the environment while another ensemble uses the port of a stopped member', () => {
  const OTHER = { name: 'other', explicitSettings: { size: 1, clientPort: 2181 } };

  it('rejects and suggests how to run the ensemble again', async () => {
    const world = createWorld();
    await world.up({ explicitSettings: { size: 1 } });
    await world.stop();
    await world.up(OTHER);
    const failure = await failureOf(readEnvironment(world.engine, 'zk'));
    expect(failure).toMatchObject({
      code: 'zookeeper-unavailable',
      message: 'Ensemble "zk" is not running, and container "zkd-other-1" now uses its port 2181',
      suggestions: ['zkd cluster up zk --client-port PORT'],
    });
    expect((await readEnvironment(world.engine, 'other')).ZKD_CONNECT).toBe('127.0.0.1:2181');
  });

  it('returns only the addresses of the other members', async () => {
    const world = createWorld();
    await world.up();
    await world.stop({ members: [1] });
    await world.up(OTHER);
    expect((await readEnvironment(world.engine, 'zk')).ZKD_CONNECT).toBe('127.0.0.1:2182,127.0.0.1:2183');
  });

  it('also rejects after a down that kept the data', async () => {
    const world = createWorld();
    await world.up();
    await world.down();
    await world.up({ ...OTHER, explicitSettings: { size: 3, clientPort: 2181 } });
    expect(await failureOf(readEnvironment(world.engine, 'zk'))).toMatchObject({
      code: 'zookeeper-unavailable',
      suggestions: ['zkd cluster stop other', 'zkd cluster up zk'],
    });
  });
});
