/** The history of a managed ensemble is available however the user has selected that ensemble. */
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createTargetWorld, ZK } from '../../support/worlds/target-world.js';

useFakeHostPorts();

const pathsOf = (stdout: string) => stdout.match(/(?<="path":")[^"]*/g);

describe('znode history', () => {
  it.each([
    [`ZKD_CONNECT=${ZK} znode history /app`, '/app'],
    [`znode history /app --connect ${ZK}`, '/app'],
    [`ZKD_CONNECT=${ZK}/app znode history /`, '/'],
    [`ZKD_CONNECT=${ZK}/app ZKD_CLUSTER=zk znode history / --recursive`, '/'],
  ])('reads the logs of the ensemble at the addresses in "%s"', async (line, path) => {
    const { contact } = await createTargetWorld();
    const { exitCode, stdout, stderr } = await contact(`${line} --json`);
    expect(exitCode, stderr).toBe(0);
    expect(pathsOf(stdout)).toEqual([path]);
  });

  it('lists nothing from outside the chroot', async () => {
    const { contact } = await createTargetWorld();
    const result = await contact(`ZKD_CONNECT=${ZK}/ap znode history / --recursive --json`);
    expect(result).toMatchObject({ exitCode: 0, stdout: '' });
  });

  it.each(['--connect other', `--connect ${ZK} --via-command false:%h:%p`, '--cluster twin'])(
    'does not show the logs of a local ensemble for %s',
    async (flags) => {
      const { contact, prepare } = await createTargetWorld();
      await prepare('remote:add', `twin --connect ${ZK}`);
      expect(await contact(`ZKD_CLUSTER=zk znode history /app ${flags}`)).toMatchObject({ exitCode: 2, stdout: '' });
    },
  );
});

it.each(['--connect other', '--cluster prod'])(
  'the error of znode history %s says how to reach the files',
  async (flags) => {
    const { contact } = await createTargetWorld();
    const { stderr } = await contact(`znode history /app ${flags}`);
    for (const flag of ['--kube', '--exec-via', '--from-dir']) expect(stderr).toContain(flag);
    expect(stderr).not.toContain('--cluster NAME');
  },
);
