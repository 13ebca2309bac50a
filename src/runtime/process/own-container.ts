/** Finds the container that this process runs in, from Linux's mount table. */
import { readFileSync } from 'node:fs';
import { logIgnoredError } from '../ignore-error.js';

/**
 * Matches the three files that engines mount into every container. Their source path contains the container's id, as in
 * `/var/lib/docker/containers/<id>/hosts`; Podman has `userdata/` before the file name. A container that joins another
 * container's network gets the files of the network's owner. zkd needs the owner's id, because the owner determines the
 * networks. The control group is not used because it names the joining container, and the host name is not used because
 * it can be anything.
 */
const MOUNTED_FILE = /^\/etc\/(hosts|hostname|resolv\.conf)$/;
const IN_CONTAINER_FOLDER = /\/([0-9a-f]{64})\/(?:userdata\/)?(hosts|hostname|resolv\.conf)$/;

/**
 * Extracts the full id from the text of `/proc/self/mountinfo` (proc(5)): the fourth field is the mounted file, the
 * fifth its mount point. Returns undefined on a host. Pure.
 */
export function parseContainerId(mountinfo: string): string | undefined {
  for (const line of mountinfo.split('\n')) {
    const [, , , source = '', target = ''] = line.split(' ');
    const file = MOUNTED_FILE.exec(target)?.[1];
    const [, id, mounted] = IN_CONTAINER_FOLDER.exec(source) ?? [];
    if (file !== undefined && mounted === file) return id;
  }
  return undefined;
}

/**
 * Returns the id of the container that this process runs in, for any engine. Returns undefined outside a container, and
 * on systems without `/proc/self/mountinfo`.
 */
export function findOwnContainerId(): string | undefined {
  try {
    return parseContainerId(readFileSync('/proc/self/mountinfo', 'utf8'));
  } catch (error) {
    logIgnoredError('A system without a mount table in /proc is not a container', error);
    return undefined;
  }
}
