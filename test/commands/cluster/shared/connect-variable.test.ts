/** ZKD_CONNECT selects the target of the `cluster` commands that also work on an ensemble by its name. */
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { flagsOf, loadCommands } from '../../../support/commands.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createTargetWorld, STAGING, ZK } from '../../../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

const ARGUMENTS: Record<string, string> = {
  'cluster backup': 'new.tar.gz',
  'cluster purge': '--yes',
  'cluster rescue': '--yes',
  'cluster restore': '--from-dir data --replace',
};
const withConnect = [...(await loadCommands())].filter(([, command]) => 'connect' in flagsOf(command));
const commands = withConnect
  .filter(([, command]) => !('auth-file' in flagsOf(command)))
  .map(([id]) => id.replace(':', ' '));
const lineOf = (command: string) => `${command} ${ARGUMENTS[command] ?? ''}`;

it('every command that selects its target with --connect reads ZKD_CONNECT', () => {
  const others = withConnect.filter(([, command]) => flagsOf(command)['connect']?.env !== 'ZKD_CONNECT');
  expect(others.map(([id]) => id)).toEqual(['remote:add']);
  expect(commands).toHaveLength(8);
});

describe.each(commands)('%s', (command) => {
  it.each([STAGING, 'other:2181', `${ZK},${STAGING}`])(
    'changes nothing if ZKD_CONNECT=%s is not that of ZKD_CLUSTER',
    async (connect) => {
      const { contact } = await createTargetWorld();
      const { exitCode, stderr, mutations } = await contact(`ZKD_CLUSTER=zk ZKD_CONNECT=${connect} ${lineOf(command)}`);
      expect({ exitCode, mutations }).toEqual({ exitCode: 2, mutations: [] });
      expect(stderr).toMatch(/ZKD_CONNECT.*ZKD_CLUSTER|ZKD_CLUSTER.*ZKD_CONNECT/);
    },
  );
});

it.each([
  ['cluster purge --keep 4 --yes', 'zkd cluster purge --dry-run --keep 4'],
  ['cluster rescue --from-member 2', 'zkd cluster rescue --from-member 2 --runbook recover.sh'],
  ['cluster restore zk.tar.gz --replace --set secret=1', 'zkd cluster restore zk.tar.gz --runbook recover.sh'],
  ['cluster restore --from-dir data --runbook a.sh', 'zkd cluster restore --from-dir=data --runbook a.sh'],
])('"%s" prints the command with the flag for other servers', async (line, suggested) => {
  const { contact } = await createTargetWorld();
  const { exitCode, stderr, mutations } = await contact(`ZKD_CONNECT=other ${line}`);
  expect({ exitCode, mutations }).toEqual({ exitCode: 2, mutations: [] });
  expect(stderr).toContain(`${suggested} --connect other:2181\n`);
});

describe('the address of a managed ensemble', () => {
  it.each([STAGING, 'localhost:2281/app', 'zkd-staging-1:2281'])('%s selects it for a backup', async (connect) => {
    const { contact, zooKeeper } = await createTargetWorld();
    zooKeeper.commit('staging', 6);
    const { stdout, stderr } = await contact(`ZKD_CONNECT=${connect} cluster backup new.tar.gz --dry-run`);
    expect(stdout, stderr).toContain('(on ensemble "staging")');
  });

  it.each([
    ['cluster:stop', '', 'stopped'],
    ['cluster:stop', 'ZKD_CLUSTER=staging ', 'stopped'],
    ['cluster:down', '', 'stopped'],
    ['cluster:down', 'ZKD_CLUSTER=staging ', 'stopped'],
  ])('selects it after %s, with "%s"', async (id, variable, state) => {
    const { contact, prepare } = await createTargetWorld();
    await prepare(id, 'staging');
    const { stdout, stderr } = await contact(`${variable}ZKD_CONNECT=${STAGING} cluster wait --for ${state}`);
    expect(stdout, stderr).toMatch(/^staging: stopped/);
  });

  it('selects it after it has shrunk and grown', async () => {
    const { contact, prepare } = await createTargetWorld();
    const variables = `ZKD_CLUSTER=zk ZKD_CONNECT=${ZK},127.0.0.1:2182,127.0.0.1:2183`;
    for (const size of [1, 5]) {
      await prepare('cluster:up', `zk --size ${size} --yes`);
      expect(await contact(`${variables} cluster status`)).toMatchObject({ exitCode: 0 });
    }
  });

  it('is rejected if several stopped ensembles have it, unless ZKD_CLUSTER names one', async () => {
    const world = await createTargetWorld();
    await world.prepare('cluster:stop', 'staging');
    await world.up({ name: 'twin', explicitSettings: { size: 1, clientPort: 2281 } });
    const line = `ZKD_CONNECT=${STAGING} cluster wait --for stopped --timeout 1s`;
    expect(await world.contact(`ZKD_CLUSTER=staging ${line}`)).toMatchObject({ exitCode: 2 });
    await world.prepare('cluster:stop', 'twin');
    expect(await world.contact(line)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--cluster twin') as string,
    });
    expect(await world.contact(`ZKD_CLUSTER=staging ${line}`)).toMatchObject({ exitCode: 0 });
  });

  it('with a chroot does not select it for a recovery', async () => {
    const { contact } = await createTargetWorld();
    const result = await contact(`ZKD_CONNECT=${STAGING}/app ${lineOf('cluster restore')}`);
    expect(result).toMatchObject({
      exitCode: 2,
      mutations: [],
      stderr: expect.stringContaining('chroot /app') as string,
    });
  });
});

describe('after the ensemble of both variables has been removed', () => {
  const variables = `ZKD_CLUSTER=staging ZKD_CONNECT=${STAGING}`;

  it('it is gone, and a restore creates it again', async () => {
    const { contact, prepare } = await createTargetWorld();
    await prepare('cluster:down', 'staging --volumes');
    expect(await contact(`${variables} cluster wait --for gone`)).toMatchObject({ exitCode: 0 });
    expect(await contact(`${variables} cluster status`)).toMatchObject({ exitCode: 3 });
    const { stdout, stderr } = await contact(`${variables} cluster restore --from-dir data --dry-run`);
    expect(stdout, stderr).toContain('staging: would be restored');
  });

  it('only a restore accepts that another ZooKeeper has its address', async () => {
    const { contact } = await createTargetWorld();
    const run = (line: string) => contact(`ZKD_CLUSTER=gone ZKD_CONNECT=${STAGING} ${line}`);
    for (const line of ['cluster wait --for gone', 'containers rm web --force --missing-ok'])
      expect(await run(line)).toMatchObject({ exitCode: 2 });
    expect((await run('cluster restore --from-dir data --dry-run')).stdout).toContain('gone: would be restored');
  });
});

describe('cluster restore --replace with the backup of another ensemble', () => {
  const createWorld = async () => {
    const world = await createTargetWorld();
    await world.backUp('zk.tar.gz', { verify: false });
    return world;
  };

  it.each(['ZKD_CLUSTER=staging', `ZKD_CONNECT=${STAGING}`])('does not take the name from %s', async (variable) => {
    const { contact } = await createWorld();
    for (const flag of ['', '--yes', '--dry-run']) {
      const result = await contact(`${variable} cluster restore zk.tar.gz --replace ${flag}`);
      expect(result).toMatchObject({
        exitCode: 2,
        mutations: [],
        stderr: expect.stringContaining('--cluster staging') as string,
      });
    }
  });

  it.each(['ZKD_CLUSTER=zk ', `ZKD_CONNECT=${ZK} `, ''])('needs it for a folder, too, with "%s"', async (variable) => {
    const { contact } = await createTargetWorld();
    const result = await contact(`${variable}cluster restore --from-dir data --replace`);
    expect(result).toMatchObject({ exitCode: 2, mutations: [] });
  });

  it('takes it from the variables inside cluster run', async () => {
    const world = await createWorld();
    await world.up({ name: 'job', owner: '{}', explicitSettings: { size: 1, clientPort: 2381 } });
    const line = 'ZKD_CLUSTER=job ZKD_CONNECT=127.0.0.1:2381 cluster restore zk.tar.gz --replace --dry-run';
    const { stdout, stderr } = await world.contact(line);
    expect(stdout, stderr).toContain('job: would be restored');
  });

  it.each(['staging', '--cluster staging'])('takes it from "%s"', async (name) => {
    const { contact } = await createWorld();
    const { stdout, stderr } = await contact(`ZKD_CONNECT=other cluster restore zk.tar.gz ${name} --replace --dry-run`);
    expect(stdout, stderr).toContain('staging: would be restored');
  });
});
