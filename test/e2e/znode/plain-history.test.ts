/** The history and the undo on containers that zkd does not manage, whose logs are in a separate dataLogDir. */
import { beforeAll, describe, expect, it } from 'vitest';
import { parseAcl } from '../../../src/zookeeper/index.js';
import { succeed, useEnsembles } from '../../support/scenario.js';
import { runPlainServers, type PlainServers } from '../../support/scenarios/plain-servers.js';
import { deleteAndUndo, deleteTree, expectRestored, readUndo } from '../../support/scenarios/undo-deletion.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
let servers: PlainServers;

beforeAll(async () => {
  servers = await runPlainServers(ensembles, 2, '--env', 'ZOO_ADMINSERVER_ENABLED=false');
});

describe('a deletion on plain containers', () => {
  it('is undone by the suggested command, below a chroot', async () => {
    await succeed(['znode', 'create', '/tenant', '--connect', servers.connect]);
    const stderr = await deleteAndUndo('/app', ['--connect', `${servers.connect}/tenant`]);
    expect(stderr).not.toContain('Warning');
  });

  it('is undone through one member, with a warning about the other', async () => {
    expect(await deleteAndUndo('/one', ['--connect', servers.addresses[0] ?? ''])).toContain('has 2 members');
  });

  it('warns that "cons" is not allowed if its session is still open', async () => {
    const session = await servers.open();
    await session.delete(await session.create('/open', Buffer.alloc(0)));
    expect((await zkd(['znode', 'history', '/open', '--connect', servers.connect])).stderr).toContain('"cons"');
  });

  it('is undone from the files of a container', async () => {
    const target = ['--connect', servers.addresses[0] ?? ''];
    await deleteTree('/copied', target);
    const files = ['data', 'datalog'].flatMap((folder) => ['--from-container', `${servers.containers[0]}:/${folder}`]);
    const { args } = await readUndo('/copied', [...target, ...files]);
    await succeed([...args, '--yes']);
    await expectRestored('/copied', target);
  });

  it('is not undone against an ACL, and the error does not suggest --super-user', async () => {
    const target = ['--connect', servers.connect];
    await deleteTree('/closed/app', target);
    await (await servers.open()).setAcl('/closed', parseAcl('world:anyone:r'));
    const { args } = await readUndo('/closed/app', target);
    const { exitCode, stderr } = await zkd([...args, '--yes']);
    expect(exitCode, stderr).toBe(9);
    expect(stderr).toContain('ZKD_AUTH');
    expect(stderr).not.toContain('--super-user');
  });
});
