/**
 * Commands that run as another user than zkd, as with `sudo`, so that zkd may not signal them. The program that makes
 * them root exists only in a container that has no engine and cannot write to this machine.
 */
// @module-tag linux
// @module-tag portable-node
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { LIKE_MACOS } from '../../support/machines/like-macos.js';
import { isRoot } from '../../support/machines/machine.js';
import { docker, succeed, useEnsembles } from '../../support/scenario.js';
import { startContainerWithZkd, type ZkdContainer } from '../../support/machines/zkd-container.js';

/** An unprivileged user who can read the checkout. */
const USER = String(isRoot ? 65534 : process.getuid?.());
const SUDO = ['/sudo', '--reuid', '0', '--regid', '0', '--clear-groups'];

const ensembles = useEnsembles();
let job: ZkdContainer;
beforeAll(async () => {
  const { network, connect, internalConnect } = (await ensembles.share(1)).cluster;
  await succeed(['config', 'set', 'foreign/key', 'value'], { env: { ZKD_CONNECT: connect } });
  job = await startContainerWithZkd(ensembles, '--network', network, '--env', `ZKD_CONNECT=${internalConnect}`);
  await docker('exec', job.name, 'sh', '-c', 'install --mode 4755 "$(command -v setpriv)" /sudo');
});

const kill = (signal: string, pid = ''): Promise<string> =>
  docker('exec', job.name, 'sh', '-c', `kill -${signal} ${pid}`);

const WITHOUT_PROC = ['env', `NODE_OPTIONS=${LIKE_MACOS.NODE_OPTIONS}`];

it.each([
  ['lock run', [], ['lock', 'run', '/foreign/lock', '--']],
  ['lock run without /proc', WITHOUT_PROC, ['lock', 'run', '/foreign/no-proc', '--']],
  ['leader run', [], ['leader', 'run', '/foreign/leader', '--']],
  ['config exec', [], ['config', 'exec', 'foreign', '--']],
])(
  '%s warns early that it cannot stop the command, and neither hangs nor claims to have stopped it',
  async (_, env, args) => {
    const shell = ['sh', '-c', '"$@" & echo "zkd is $!" >&2; wait $!; echo "exit code $?" >&2; read end', 'sh'];
    const command = [...shell, ...env, ...job.program, ...args, ...SUDO, 'sleep', '600'];
    const running = execa('docker', ['exec', '--interactive', '--user', USER, job.name, ...command], { reject: false });
    let stderr = '';
    running.stderr.on('data', (text: Buffer) => (stderr += text.toString()));
    await expect.poll(() => stderr).toContain('zkd as root');
    for (let count = 1; count <= 3; count += 1) {
      await kill('TERM', /zkd is (\d+)/.exec(stderr)?.[1]);
      await expect.poll(() => stderr.split('SIGTERM cannot be forwarded').length).toBeGreaterThan(count);
    }
    await expect.poll(() => stderr).toContain('exit code 143');
    expect(stderr).toContain('Error: SIGTERM was received 3 times: zkd is exiting, but the command keeps running');
    const pid = /no permission to signal process (\d+) \("sleep" as root\)/.exec(stderr)?.[1];
    expect(await docker('exec', job.name, 'cat', `/proc/${pid}/stat`)).toContain('(sleep) S');
    await kill('KILL', pid);
    running.stdin.end();
    await running;
  },
);
