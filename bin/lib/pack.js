// Runs before and after `npm pack`, to pack a package.json without the script "prepare". Only the sources need that
// script, and npm would warn on every installation that it was not run. The original is saved meanwhile. If packing is
// killed, the next `npm pack` restores it first.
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
  // Replace it atomically, because other processes may run zkd from this folder.
  writeFileSync(`${file}.part`, `${JSON.stringify({ ...JSON.parse(text), scripts }, null, 2)}\n`);
  renameSync(`${file}.part`, file);
}
