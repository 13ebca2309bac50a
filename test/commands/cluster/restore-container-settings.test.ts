/** `cluster restore --from-container` takes only the data, and reports the settings that it leaves behind. */
import { posix } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import type { ContainerSpec } from '../../../src/engine/index.js';
import { GIB, MIB } from '../../../src/runtime/bytes.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { logOf, snapshotOf, stepsOf } from '../../support/data-files.js';
import { createChangeWorld, type ChangeWorld } from '../../support/worlds/change-world.js';

useFakeHostPorts();

let world: ChangeWorld;
beforeEach(async () => {
  world = await createChangeWorld();
});

/** Creates a stopped server that has the settings of a new ensemble, apart from `settings` and `spec`. */
async function createServer(
  settings: string,
  spec: Partial<ContainerSpec> = {},
  configFile = '/conf/zoo.cfg',
): Promise<void> {
  const { engine } = world;
  const mounts = [{ target: posix.dirname(configFile) }, { target: '/data/version-2' }];
  const id = await engine.createContainer({
    name: 'old',
    image: 'web:1',
    mounts,
    env: { ZK_SERVER_HEAP: '256' },
    ...spec,
  });
  const common = 'dataDir=/data clientPort=2181 tickTime=2000 maxClientCnxns=0 autopurge.purgeInterval=1';
  const files = {
    [configFile]: Buffer.from(`${common} ${settings}`.replaceAll(' ', '\n')),
    '/data/version-2/snapshot.0': snapshotOf('tree'),
    '/data/version-2/log.1': logOf(1n, [stepsOf(1n).create('/old', 'data')]),
  };
  await engine.writeFiles(
    id,
    Object.entries(files).map(([path, content]) => ({ path, content, mode: 0o644, uid: 0, gid: 0 })),
  );
}

/** Returns the warnings about the old server. */
async function restore(flags = '--dry-run'): Promise<string[]> {
  const { exitCode, stderr } = await world.run('cluster:restore', `moved --from-container old --size 1 ${flags}`);
  expect(exitCode, stderr).toBe(0);
  return stderr.split('\n').filter((line) => line.startsWith('Warning') && line.includes('"old"'));
}

const findFlags = (warnings: readonly string[]): string | undefined =>
  /zkd cluster up moved (.*)/.exec(warnings.join('\n'))?.[1];

describe('cluster restore --from-container', () => {
  it('lists the settings that differ, also in a dry run, with a command that applies them', async () => {
    const env = { JVMFLAGS: '-Xmx512m -Djute.maxbuffer=4194304 -Dzookeeper.snapCount=7' };
    await createServer('tickTime=500 initLimit=10 syncLimit=2 snapCount=500', { env, memoryBytes: GIB, cpus: 1.5 });
    const planned = await restore();
    expect(planned).toEqual([expect.stringContaining('tick-time 500ms (now 2000ms)')]);
    expect(findFlags(planned)).toBe(
      '--tick-time 500ms --heap 512m --memory 1g --cpus 1.5 --set jute.maxbuffer=4194304 --set snapCount=500 --set syncLimit=2',
    );
    expect(await restore('')).toEqual(planned);
    expect(await restore('--replace --dry-run')).toEqual(planned);
    await world.prepare('cluster:up', `moved --yes ${findFlags(planned)}`);
    expect(await restore('--replace --dry-run')).toEqual([]);
  });

  it('omits defaults, allowed four-letter words, ineffective keys and the choices of the user', async () => {
    await createServer(
      'tickTime=500 syncLimit=2 snapCount=100000 4lw.commands.whitelist=ruok jute.maxbuffer=9 peerPort=1',
    );
    expect(await restore('--dry-run --tick-time 1s --set syncLimit=3')).toEqual([]);
  });

  it.each([
    ['/conf/zoo.cfg', '1000m'],
    ['/opt/bitnami/zookeeper/conf/zoo.cfg', '1g'],
    ['/etc/kafka/zookeeper.properties', '512m'],
  ])('knows the default heap of the image with %s', async (configFile, heap) => {
    await createServer('', { env: {} }, configFile);
    expect(findFlags(await restore())).toBe(`--heap ${heap}`);
  });

  it('suggests no value that "cluster up" would reject', async () => {
    await createServer('tickTime=50', { env: {}, memoryBytes: 512 * MIB });
    const warnings = await restore();
    expect(findFlags(warnings)).toBe('--heap 1000m');
    expect(warnings[1]).toContain('tick-time 50ms (now 2000ms), memory 512m');
  });

  it.each([
    ['sessionRequireClientSASLAuth=true', '', 'a login'],
    ['', '-Dzookeeper.enforce.auth.enabled=true', 'a login'],
    ['requireClientAuthScheme=sasl', '', 'a login'],
    ['secureClientPort=2281', '', 'TLS'],
  ])('starts no open ensemble for "%s%s" without --no-secure', async (settings, options, expected) => {
    await createServer(settings, { env: { KAFKA_OPTS: options } });
    const refused = await world.run('cluster:restore', 'moved --from-container old --size 1 --yes');
    expect(refused).toMatchObject({ exitCode: 12, stdout: '', mutations: [] });
    expect(refused.stderr).toMatch(new RegExp(`require ${expected},.*--no-secure`, 's'));
    await restore('--dry-run --secure');
    await restore('--no-secure');
  });

  it('prints the plan of a dry run before it refuses', async () => {
    await createServer('secureClientPort=2281');
    const line = 'moved --from-container old --size 1 --dry-run';
    const planned = await world.run('cluster:restore', line);
    expect(planned).toMatchObject({ exitCode: 12, stdout: expect.stringContaining('to all members') as string });
    const { stdout } = await world.run('cluster:restore', `${line} --json`);
    expect(JSON.parse(stdout)).toMatchObject({ error: { details: { override: '--no-secure' } } });
  });

  it.each([
    ['', '-Djava.security.auth.login.config=/jaas.conf', 'had SASL logins'],
    ['client.portUnification=true', '', 'used TLS'],
  ])('warns first about "%s%s", even with --quiet', async (settings, options, expected) => {
    await createServer(settings, { env: { KAFKA_OPTS: options } });
    const warnings = await restore();
    expect(warnings[0]).toContain(expected);
    expect(findFlags(warnings)).toBe('--heap 1000m');
    expect(await restore('--dry-run --quiet')).toEqual([warnings[0]]);
  });

  it('does not warn about a login that the ensemble requires, too', async () => {
    await createServer('sessionRequireClientSASLAuth=true');
    expect(await restore('--dry-run --set sessionRequireClientSASLAuth=true')).toEqual([]);
  });

  it('only names the settings that may have secrets or need files', async () => {
    const env = { JVMFLAGS: '-Xmx256m -Dpin=424242 -javaagent:/a.jar=424242' };
    await createServer('ssl.keyStore.password=424242 skipACL=yes', { env });
    const text = (await restore()).join();
    expect(text).toContain('skipACL, ssl.keyStore.password, -Dpin, -javaagent');
    expect(text).not.toContain('424242');
  });

  it('reports the same settings of several servers once', async () => {
    for (const name of ['old', 'older']) await createServer('tickTime=500', { name });
    expect(await restore('--dry-run --from-container older')).toEqual([expect.stringContaining('"old", "older"')]);
  });

  it('warns if it cannot find the configuration', async () => {
    await createServer('', {}, '/elsewhere/zoo.cfg');
    expect(await restore()).toEqual([expect.stringContaining('cannot compare')]);
  });
});
