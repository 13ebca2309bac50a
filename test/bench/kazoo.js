// Runs the scripts in kazoo/, which represent how people script ZooKeeper without zkd. They need a Python with kazoo,
// which `bin/setup --with-tests` installs.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SETUP_CACHE } from './cache.js';
import { timeProcess } from './measure.js';

const scripts = fileURLToPath(new URL('kazoo/', import.meta.url));

const CACHE = join(SETUP_CACHE, 'kazoo');
const env = { PYTHONPATH: [CACHE, process.env['PYTHONPATH']].filter(Boolean).join(':') };

/**
 * Returns the scripts as functions. Prefers /usr/bin/python3, because the Python in PATH may be a slow wrapper. Throws
 * if no Python has kazoo.
 */
export function findKazoo() {
  const python = ['/usr/bin/python3', 'python3'].find(
    (file) => spawnSync(file, ['-c', 'import kazoo'], { env: { ...process.env, ...env } }).status === 0,
  );
  if (!python) throw new Error('there is no Python with kazoo to measure against: bin/setup --with-tests brings one');
  const run = (script, ...args) => timeProcess(python, ['-B', `${scripts}${script}`, ...args], env);
  return {
    /** Returns the command line of a script, for scripts that take their own measurements. */
    command: (script) => ['env', `PYTHONPATH=${env.PYTHONPATH}`, python, '-B', `${scripts}${script}`],
    get: (hosts, path) => run('get.py', hosts, path),
    children: (hosts, path) => run('children.py', hosts, path),
    lockRun: (...args) => run('lock_run.py', ...args),
    setKeys: (...args) => run('set_keys.py', ...args),
    seed: (...args) => run('seed.py', ...args),
    sequential: (...args) => run('sequential.py', ...args),
    asynchronous: (...args) => run('asynchronous.py', ...args),
  };
}
