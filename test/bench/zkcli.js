// Runs zkCli.sh with -waitforconnection, because on a fast machine it otherwise runs its command too early. If this
// machine has Java, zkCli.sh runs here with the files of the image. Otherwise it runs in a member's container, which
// adds the cost of `docker exec`.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { timeProcess } from './measure.js';

/**
 * Prepares zkCli.sh for a running member that listens on `port`. `run` takes the arguments and the options of
 * `timeProcess`, and returns the duration in milliseconds. `close` removes the copied files.
 */
export function openZkCli(container, port, hosts) {
  const argsFor = (servers, args) => ['-waitforconnection', '-server', servers, ...args];
  if (spawnSync('java', ['-version']).status !== 0) {
    const exec = ['exec', '--interactive', container, 'zkCli.sh'];
    return {
      location: 'in a container',
      run: (args, options) => timeProcess('docker', [...exec, ...argsFor(`${container}:${port}`, args)], {}, options),
      close: () => undefined,
    };
  }
  const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
  const home = docker('exec', container, 'bash', '-c', 'dirname "$(dirname "$(type -P zkCli.sh)")"').trim();
  for (const part of ['bin', 'lib']) docker('cp', `${container}:${home}/${part}`, folder);
  docker('cp', `${container}:/conf/logback.xml`, folder);
  const script = join(folder, 'bin/zkCli.sh');
  return {
    location: 'with the Java of this machine',
    run: (args, options) => timeProcess(script, argsFor(hosts, args), { ZOOCFGDIR: folder }, options),
    close: () => rmSync(folder, { recursive: true }),
  };
}

function docker(...args) {
  const { status, stdout, stderr } = spawnSync('docker', args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`docker ${args.join(' ')}: ${stderr}`);
  return stdout;
}
