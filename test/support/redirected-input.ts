/** Streams for the `input` of a command that are a real pipe or file, as stdin is after `|` or `<`. */
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { execaSync } from 'execa';
import { onTestFinished } from 'vitest';

type RedirectedInput = Readable & { readonly fd: number };

function openTemporary(create: (path: string) => void): number {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-input-'));
  const path = join(folder, 'input');
  create(path);
  // With write access, opening a pipe does not wait for its other end.
  const fd = openSync(path, 'r+');
  onTestFinished(() => {
    closeSync(fd);
    rmSync(folder, { recursive: true });
  });
  return fd;
}

const toInput = (fd: number, text: string): RedirectedInput =>
  Object.assign(Readable.from([Buffer.from(text)]), { fd });

export function inputFromFile(text: string): RedirectedInput {
  const fd = openTemporary((path) => writeFileSync(path, text));
  return toInput(fd, text);
}

export function inputFromPipe(text: string): RedirectedInput {
  const fd = openTemporary((path) => execaSync('mkfifo', [path]));
  writeSync(fd, text);
  return toInput(fd, text);
}
