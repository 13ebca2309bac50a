/** Keeps child processes from inheriting the library's sockets, which it opens without close-on-exec. */
import { openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { ExtraStdio } from '../../runtime/process/extra-stdio.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

const DESCRIPTOR_DIRECTORY = '/proc/self/fd';
/** `O_CLOEXEC` from Linux's `fcntl.h`. It is the same on every architecture that Node supports. */
const CLOSE_ON_EXEC = 0o2000000;

let devNull: number | undefined;

/** Descriptors 0 to 2 are configured separately. */
const FIRST_DESCRIPTOR = 3;

/**
 * Returns `/dev/null` for each socket that a child would inherit. A child with a copy of the socket would keep the
 * connection open after its loss. The event loop of this process would then still get its events, under a number that
 * already belongs to another socket, and no session of this process could reconnect. Returns an empty list without
 * `/proc`: on macOS, Node closes all other descriptors when it starts a child.
 */
export function maskInheritedSockets(): ExtraStdio {
  const inherited = openDescriptors().filter(isInheritedSocket);
  const length = Math.max(FIRST_DESCRIPTOR, ...inherited.map((fd) => fd + 1)) - FIRST_DESCRIPTOR;
  return Array.from({ length }, (_, index) =>
    inherited.includes(index + FIRST_DESCRIPTOR) ? openDevNull() : 'ignore',
  );
}

function openDevNull(): number {
  devNull ??= openSync('/dev/null', 'r');
  return devNull;
}

function openDescriptors(): number[] {
  try {
    return readdirSync(DESCRIPTOR_DIRECTORY).map(Number);
  } catch (error) {
    logIgnoredError('Systems without /proc close the descriptors of a child themselves', error);
    return [];
  }
}

function isInheritedSocket(fd: number): boolean {
  if (fd < FIRST_DESCRIPTOR) return false;
  try {
    if (!readlinkSync(`${DESCRIPTOR_DIRECTORY}/${fd}`).startsWith('socket:')) return false;
    const flags = /^flags:\s*([0-7]+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'latin1'))?.[1] ?? '';
    return (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) === 0;
  } catch (error) {
    // The list includes the descriptor that was used to read it.
    logIgnoredError('A descriptor that is already closed cannot be inherited', error);
    return false;
  }
}
