// node with-node.js PROGRAM [ARGUMENT...]: runs a program. If this Node is too old for zkd, the program gets the
// required release from the cache. This file and all that it imports must run on Node 20.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { isNodeSupported, REQUIRED_RELEASE } from '../build-node.js';
import { hasNodeRelease, nodeFolderOf, pathWithNode } from './node-releases.js';
import { printError, report } from './output.js';
import { rejectNativeWindows } from './windows.js';

const PROVIDE_NODE = fileURLToPath(new URL('provide-node.js', import.meta.url));

/**
 * Runs a program, passes signals on to it, and returns its exit code.
 * @param {string[]} commandLine
 */
async function run([program, ...args]) {
  const child = spawn(program, args, { stdio: 'inherit' });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']))
    process.on(signal, () => child.kill(signal));
  const [code, signal] = await once(child, 'exit');
  return code ?? 128 + constants.signals[signal];
}

async function main() {
  rejectNativeWindows();
  if (!isNodeSupported) {
    const code = hasNodeRelease(REQUIRED_RELEASE) ? 0 : await run([process.execPath, PROVIDE_NODE]);
    if (code !== 0) return code;
    process.env.PATH = pathWithNode(REQUIRED_RELEASE);
    const command = `export PATH="${nodeFolderOf(REQUIRED_RELEASE)}/bin:$PATH"`;
    report('node', `using release ${REQUIRED_RELEASE}, which zkd needs; to put it on your PATH, run: ${command}`);
  }
  return run(process.argv.slice(2));
}

process.exitCode = await main().catch(printError);
