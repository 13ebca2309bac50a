// Removes what a failed or interrupted benchmark has left on the engine.
import { execFileSync } from 'node:child_process';

/** All containers, networks, volumes and images of the benches have this in their names. */
export const PREFIX = 'zkdbench';

/** Runs docker in its own process group, so that a second Ctrl-C does not interrupt the cleanup. */
const docker = (...args) =>
  execFileSync('docker', args, { encoding: 'utf8', detached: true }).split('\n').filter(Boolean);

export function removeLeftovers() {
  for (const [kind, listing, removal] of [
    ['container', ['--quiet', '--all', `--filter=name=${PREFIX}`], ['--force', '--volumes']],
    ['network', ['--quiet', `--filter=name=${PREFIX}`], []],
    ['volume', ['--quiet', `--filter=name=${PREFIX}`], []],
    // The engine refuses to remove an image by its id if it has a second tag.
    ['image', ['--format={{.Repository}}:{{.Tag}}', `${PREFIX}/*`], []],
  ]) {
    const left = docker(kind, 'ls', ...listing);
    if (left.length > 0) docker(kind, 'rm', ...removal, ...left);
  }
}
