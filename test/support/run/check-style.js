// node test/support/run/check-style.js [PATH...]: fails if code breaks one of the rules in style-rules.js.
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { listGitFiles, listPaths } from './checkout.js';
import { findViolations } from './style-rules.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const selected = process.argv.slice(2);
const paths =
  listGitFiles(root, '--cached', '--others', '--exclude-standard', '--', ...selected) ??
  listPaths(root).filter((path) => selected.length === 0 || selected.some((prefix) => path.startsWith(prefix)));
const files = paths.filter((file) => /\.(tsx?|[cm]?js)$/.test(file) && existsSync(`${root}${file}`));

for (const file of files) {
  for (const { line, message } of findViolations(file, readFileSync(`${root}${file}`, 'utf8'))) {
    console.error(`${file}:${line}: ${message}`);
    process.exitCode = 1;
  }
}
