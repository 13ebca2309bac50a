// node test/support/run/check-style.js [PATH...]: fails if code breaks one of the rules in style-rules.js.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { findViolations } from './style-rules.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const gitArguments = ['ls-files', '--cached', '--others', '--exclude-standard', '--', ...process.argv.slice(2)];
const files = execFileSync('git', gitArguments, { cwd: root, encoding: 'utf8' })
  .split('\n')
  .filter((file) => /\.(tsx?|[cm]?js)$/.test(file) && existsSync(`${root}${file}`));

for (const file of files) {
  for (const { line, message } of findViolations(file, readFileSync(`${root}${file}`, 'utf8'))) {
    console.error(`${file}:${line}: ${message}`);
    process.exitCode = 1;
  }
}
