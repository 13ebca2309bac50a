/** Reading from a server whose ensemble has lost its quorum. */
import { mkdtemp, rm, writeFile, chmod } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { docker, expectFailure, IMAGE, useEnsembles } from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const ZOO_CFG = `dataDir=/data
dataLogDir=/datalog
tickTime=500
initLimit=5
syncLimit=2
clientPort=2181
admin.enableServer=false
4lw.commands.whitelist=srvr
localSessionsEnabled=true
server.1=localhost:2888:3888
server.2=localhost:2889:3889
server.3=localhost:2890:3890
`;

it(
  'reading without a quorum requires --read-only, and warns that the data may be stale',
  { tags: ['linux'] },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-read-only-'));
    ensembles.defer(() => rm(folder, { recursive: true, force: true }));
    await writeFile(join(folder, 'zoo.cfg'), ZOO_CFG);
    await writeFile(join(folder, 'myid'), '1');
    await chmod(folder, 0o755);
    const container = `${ensembles.name()}-alone`;
    ensembles.defer(() => docker('rm', '--force', '--volumes', container));
    const mounts = ['--volume', `${folder}/zoo.cfg:/conf/zoo.cfg`, '--volume', `${folder}/myid:/data/myid`];
    const flags = ['--env', 'SERVER_JVMFLAGS=-Dreadonlymode.enabled=true -Xmx64m', '--publish', '127.0.0.1::2181'];
    await docker('run', '--detach', '--name', container, ...flags, ...mounts, IMAGE);
    const connect = (await docker('port', container, '2181')).split('\n')[0] ?? '';

    const env = { ZKD_CONNECT: connect };
    const read = () => zkd(['znode', 'ls', '/', '--read-only', '--timeout', '30s'], { env });
    expect(await read()).toEqual({
      exitCode: 0,
      stdout: 'zookeeper',
      stderr: 'Warning: No server has a quorum: the data may be stale',
    });
    const failure = { exitCode: 6, code: 'zookeeper-unavailable', messageParts: ['has no quorum'] };
    await expectFailure(['znode', 'ls', '/', '--timeout', '2s'], failure, { env });
  },
);
