// npm test [-- PATH...]: all tests, with the checks of the code beside them; or those of some files or folders only.
// npm run test:changed [-- REF]: those that the changes since a commit can affect; since the last one where none is
// named.
import { execFileSync, spawn } from 'node:child_process';
import { constants, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { hasProgram } from '../bin/lib/setup/machine.js';
import { affectedBy } from './support/run/affected.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const [first, ...rest] = process.argv.slice(2);

const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n').filter(Boolean);
const changedSince = (ref = 'HEAD') => [
  ...git('diff', '--name-only', ref),
  ...git('ls-files', '--others', '--exclude-standard'),
];

/** Runs a program to its end; answers its exit code. */
const run = (command, args, stdio = 'inherit') => {
  const child = spawn(command, args, { cwd: root, stdio });
  const end = new Promise((resolve) =>
    child.on('close', (code, signal) => resolve(code ?? 128 + constants.signals[signal])),
  );
  return { child, end };
};

/** All containers together get as much of the processors as one process: what waits for them leaves them more. */
function vitest(paths) {
  const { child, end } = run('node_modules/.bin/vitest', ['run', '--config', '.config/vitest.config.ts', ...paths]);
  setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  return end;
}

/**
 * Tests wait much of their time, which is the checks': they take none from what is measured in time. With chrt they run
 * only while a processor is idle, which is when the tests on the engine have begun. Told as a whole.
 */
async function check() {
  const idle = hasProgram('chrt') ? ['chrt', '--idle', '0'] : [];
  const [command, ...args] = [...idle, 'npm', 'run', '--silent', 'check'];
  const { child, end } = run(command, args, ['ignore', 'pipe', 'pipe']);
  setPriority(child.pid, constants.priority.PRIORITY_LOW);
  const said = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => said.push(chunk));
  const code = await end;
  process.stdout.write(
    `\n${Buffer.concat(said)}\nchecks of types, lint, imports, unused code and generated files: ${code === 0 ? 'passed' : 'FAILED'}\n\n`,
  );
  return code;
}

async function main() {
  if (first === '--changed') {
    const paths = affectedBy(changedSince(rest[0]));
    if (paths?.length === 0) {
      console.log('No test is affected by what has changed.');
      return 0;
    }
    if (paths) {
      console.log(`Affected: ${paths.join(' ')}`);
      return vitest(paths);
    }
  } else if (first !== undefined) {
    return vitest([first, ...rest]);
  }
  const codes = await Promise.all([vitest([]), check()]);
  return Math.max(...codes);
}

process.exitCode = await main();
