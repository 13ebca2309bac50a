/**
 * Lets one set-up of a user run at a time, since two would install the same packages and build the same images.
 *
 * The lock is a folder with a socket that its holder listens on, so the kernel releases it when the holder is killed.
 * A contender renames its own folder to the lock, which succeeds only if that is missing or empty. Each socket has a
 * unique name, so removing a dead holder's socket never removes that of the next holder.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { constants, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { canAccess } from './machine.js';
import { report } from './output.js';

/** The path of a socket has at most 103 bytes on macOS, and the names below take up to 37. */
const MAX_FOLDER_BYTES = 66;

function lockFolder() {
  const folders = [process.env.ZKD_SETUP_ENGINE_DIR, '/run', process.env.XDG_RUNTIME_DIR, tmpdir()];
  const usable = folders.find(
    (folder) => folder && Buffer.byteLength(folder) <= MAX_FOLDER_BYTES && canAccess(folder, constants.W_OK),
  );
  return usable ?? '/tmp';
}

/** Waits for the lock, and holds it until this process exits. */
export async function acquireLock() {
  const folder = lockFolder();
  const lock = join(folder, `zkd-setup-${process.getuid?.()}.holder`);
  const own = mkdtempSync(join(folder, 'zkd-setup.'));
  const name = randomBytes(4).toString('hex');
  const server = createServer((waiter) => waiter.unref().on('error', () => undefined));
  await once(server.listen(join(own, name)).unref(), 'listening');
  process.on('exit', () => {
    rmSync(own, { recursive: true, force: true });
    rmSync(join(lock, name), { force: true });
  });
  while (!tryRename(own, lock)) {
    for (const holder of readdirSync(lock)) await waitForHolder(join(lock, holder));
  }
}

/**
 * Renames a folder, and returns false if the target is not empty.
 * @param {string} from
 * @param {string} to
 */
function tryRename(from, to) {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if (error.code === 'ENOTEMPTY' || error.code === 'EEXIST') return false;
    throw error;
  }
}

/**
 * Waits until a holder has exited. Removes its socket if it was killed.
 * @param {string} socket
 */
async function waitForHolder(socket) {
  const connection = connect(socket, () => report('lock', 'waiting for another bin/setup to end'));
  try {
    await once(connection.resume(), 'close');
  } catch (error) {
    if (error.code === 'ECONNREFUSED') rmSync(socket, { force: true });
    else if (error.code !== 'ENOENT' && error.code !== 'ECONNRESET') throw error;
  }
}
