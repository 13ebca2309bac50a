// Builds `dist`. npm runs this after installing the dependencies and before packing, which includes an installation
// from a git repository. For a global installation, npm omits the dependencies of the build, so this installs them.
import { execSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { requireBuildNode } from './build-node.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const GLOBAL = /^npm_config_(global|location|prefix|local_prefix|global_prefix|omit)$/i;
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !GLOBAL.test(name)));
/**
 * Runs a command in a shell, without which Node cannot start the npm.cmd of Windows.
 * @param {string} command
 */
const run = (command) => execSync(command, { cwd: root, env, stdio: 'inherit' });

/**
 * npm prepares a git repository by another `npm install` in a temporary clone. That one inherits `--global`, and puts a
 * link to the clone in place of the package's folder. The package would be unpacked through the link, and removed with
 * the clone. So when npm runs this again, before it packs the clone, the folder is put back.
 */
function undoLinkToClone() {
  const { npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: isInnerInstall } = process.env;
  if (!prefix || isInnerInstall || !/_cacache[\\/]tmp[\\/]git-clone/.test(root)) return;
  const packageFolder = join(prefix, 'lib/node_modules/zkd');
  if (
    !existsSync(packageFolder) ||
    !lstatSync(packageFolder).isSymbolicLink() ||
    realpathSync(packageFolder) !== realpathSync(root)
  )
    return;
  unlinkSync(packageFolder);
  mkdirSync(packageFolder);
}

undoLinkToClone();
requireBuildNode('install again');
if (!existsSync(`${root}/node_modules/rolldown`)) run('npm ci --ignore-scripts --no-audit --no-fund');
run('npm run build');
