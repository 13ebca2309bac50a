// npm test [-- PATH...]: runs all tests and, in parallel, the static checks; or only the tests of some paths.
// npm test -- --shard=1/4: runs the first quarter of the test files, without the static checks.
// npm run test:changed [-- REF]: runs the tests that the changes since a commit (HEAD by default) can affect.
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

/** Starts a program. Returns the child process and a promise of its exit code. */
const run = (command, args, stdio = 'inherit') => {
  const child = spawn(command, args, { cwd: root, stdio });
  const end = new Promise((resolve) =>
    child.on('close', (code, signal) => resolve(code ?? 128 + constants.signals[signal])),
  );
  return { child, end };
};

/**
 * Runs vitest at a lower priority. All containers together get the CPU share of one process, so this leaves more CPU
 * time for the servers that the tests wait for.
 */
function vitest(paths) {
  const { child, end } = run('node_modules/.bin/vitest', ['run', '--config', '.config/vitest.config.ts', ...paths]);
  setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  return end;
}

/**
 * Runs the static checks at the lowest priority, so that they use the time in which tests wait, and do not disturb
 * tests that depend on timing. With chrt they run only while a CPU is idle, which is the case once the tests on the
 * engine have started. Their output is printed in one piece at the end.
 */
async function check() {
  const idle = hasProgram('chrt') ? ['chrt', '--idle', '0'] : [];
  const commandLine = [...idle, 'npm', 'run', '--silent', 'check'];
  const [command, ...args] = commandLine;
  const { child, end } = run(command, args, ['ignore', 'pipe', 'pipe']);
  setPriority(child.pid, constants.priority.PRIORITY_LOW);
  const output = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => output.push(chunk));
  const code = await end;
  process.stdout.write(
    `\n${Buffer.concat(output)}\nchecks of types, lint, imports, unused code and generated files: ${code === 0 ? 'passed' : 'FAILED'}\n\n`,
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
