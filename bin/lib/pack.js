// Runs before and after `npm pack`. The script "prepare" is for the sources only, and npm warns everybody who installs
// the archive that it was not run: so the packed package.json goes without it. The original is kept aside meanwhile. If
// packing is killed, the next `npm pack` puts it back first.
import { execSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const file = `${root}/package.json`;
const folder = `${root}/.cache`;
const original = `${folder}/package.json`;

if (existsSync(original)) renameSync(original, file);
if (process.env.npm_lifecycle_event === 'prepack') {
  // Without a shell, Node cannot start the npm.cmd of Windows.
  execSync('npm run build', { cwd: root, stdio: 'inherit' });
  const text = readFileSync(file, 'utf8');
  const { prepare, ...scripts } = JSON.parse(text).scripts;
  if (prepare === undefined) throw new Error('package.json has no script "prepare"');
  mkdirSync(folder, { recursive: true });
  writeFileSync(original, text);
  // As a whole: others may run zkd from here.
  writeFileSync(`${file}.part`, `${JSON.stringify({ ...JSON.parse(text), scripts }, null, 2)}\n`);
  renameSync(`${file}.part`, file);
}
