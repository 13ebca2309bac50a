import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { choosePorts, consecutivePorts } from '../../../../src/cluster/placement/port-choice.js';
import { DEFAULT_SETTINGS } from '../../../../src/cluster/model/settings.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { failureOf } from '../../../support/failure-of.js';

const taken = useFakeHostPorts();

async function publish(engine: FakeEngine, hostPort: number, hostAddress = '127.0.0.1'): Promise<void> {
  engine.addImage('app:1');
  const ports = [{ containerPort: 80, hostAddress, hostPort }];
  await engine.startContainer(await engine.createContainer({ name: `app-${hostPort}`, image: 'app:1', ports: ports }));
}

const choose = (engine: FakeEngine, requested: number | 'auto' | undefined, settings = {}, name = 'zk') =>
  choosePorts(engine, name, { ...DEFAULT_SETTINGS, ...settings }, requested);

describe('default ports', () => {
  it('start at 2181 if all are free', async () => {
    expect(await choose(new FakeEngine(), undefined, { size: 3, observers: 1 })).toEqual({
      ports: { 1: 2181, 2: 2182, 3: 2183, 4: 2184 },
      movedFrom: null,
    });
  });

  it('move as a block if a container uses one, and the result reports the move', async () => {
    const engine = new FakeEngine();
    await publish(engine, 2183);
    const { ports, movedFrom } = await choose(engine, undefined);
    expect(movedFrom).toBe('Ports 2181-2183 are not all free');
    expect(ports).toEqual(consecutivePorts(ports[1] ?? 0, 3));
    expect(ports[1]).toBeGreaterThan(20_000);
  });

  it('are those of the backup for a restored ensemble, and move if one is taken', async () => {
    const restored = () => choosePorts(new FakeEngine(), 'zk', DEFAULT_SETTINGS, undefined, { preferred: 2281 });
    expect(await restored()).toEqual({ ports: { 1: 2281, 2: 2282, 3: 2283 }, movedFrom: null });
    taken.add(2283);
    expect((await restored()).movedFrom).toBe('Ports 2281-2283 are not all free');
  });

  it('move if a local process uses one', async () => {
    taken.add(2181);
    expect((await choose(new FakeEngine(), undefined)).movedFrom).toBe('Ports 2181-2183 are not all free');
  });

  it('ignore local ports if the engine is remote', async () => {
    taken.add(2181);
    const engine = new FakeEngine();
    engine.endpoint = { kind: 'tcp', url: 'tcp://far:2375', remoteHost: 'far', source: 'a test' };
    expect((await choose(engine, undefined)).ports[1]).toBe(2181);
  });
});

describe('ports for auto', () => {
  it('are never the default ports, and are not reported as moved', async () => {
    const { ports, movedFrom } = await choose(new FakeEngine(), 'auto');
    expect(movedFrom).toBeNull();
    expect(ports[1]).not.toBe(2181);
  });

  it('are the same for the same name, and lie outside the ephemeral port range', async () => {
    await fc.assert(
      fc.property(
        fc.stringMatching(/^[a-z0-9]{1,32}$/),
        fc.integer({ min: 1, max: 9 }),
        fc.integer({ min: 0, max: 9 }),
        async (name, size, observers) => {
          const one = await choose(new FakeEngine(), 'auto', { size, observers }, name);
          const other = await choose(new FakeEngine(), 'auto', { size, observers }, name);
          expect(one).toEqual(other);
          const ports = Object.values(one.ports);
          expect(ports).toEqual(ports.map((_, index) => (ports[0] ?? 0) + index));
          expect(Math.min(...ports)).toBeGreaterThanOrEqual(20_000);
          expect(Math.max(...ports)).toBeLessThan(32_768);
          expect(ports).toHaveLength(size + observers);
        },
      ),
    );
  });

  it('skip ports that are in use', async () => {
    const engine = new FakeEngine();
    const first = (await choose(engine, 'auto')).ports[1] ?? 0;
    await publish(engine, first + 2);
    const second = (await choose(engine, 'auto')).ports[1] ?? 0;
    expect(second).not.toBe(first);
    taken.add(second);
    const third = (await choose(engine, 'auto')).ports[1];
    expect([first, second]).not.toContain(third);
  });

  it('cause a conflict if none are free', async () => {
    for (let port = 20_000; port < 32_768; port += 1) taken.add(port);
    expect(await failureOf(choose(new FakeEngine(), 'auto'))).toMatchObject({ code: 'conflict' });
  });
});

describe('an explicit port', () => {
  it('is used for the first member, and the following ports for the others', async () => {
    expect((await choose(new FakeEngine(), 12_181)).ports).toEqual({ 1: 12_181, 2: 12_182, 3: 12_183 });
  });

  it.each(['127.0.0.1', '0.0.0.0'])(
    'causes a conflict that names the container that uses one of the ports on %s',
    async (address) => {
      const engine = new FakeEngine();
      await publish(engine, 12_183, address);
      const failure = await failureOf(choose(engine, 12_181));
      expect(failure).toMatchObject({
        code: 'conflict',
        details: { reason: 'port-taken', address: '127.0.0.1', port: 12_183, owner: 'container "app-12183"' },
      });
      expect(failure.message).toBe('Port 127.0.0.1:12183 is taken by container "app-12183"');
      expect(failure.suggestions.join()).toContain('--client-port auto');
    },
  );

  it('causes a conflict if a process uses it', async () => {
    taken.add(12_182);
    expect(await failureOf(choose(new FakeEngine(), 12_181))).toMatchObject({
      code: 'conflict',
      details: { port: 12_182 },
    });
  });
});
