// A minimal image with the HTTP server of the tests.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const HTTP_IMAGE = 'zkdbench/http';

export function buildHttpImage() {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-bench.'));
  const source = fileURLToPath(new URL('../support/http-server/server.c', import.meta.url));
  try {
    execFileSync('gcc', ['-static', '-O2', '-s', '-pthread', '-o', join(folder, 'server'), source]);
    const tar = execFileSync('tar', ['--create', '--directory', folder, 'server']);
    execFileSync('docker', ['import', '--change', 'ENTRYPOINT ["/server"]', '--change', 'EXPOSE 80', '-', HTTP_IMAGE], {
      input: tar,
    });
  } finally {
    rmSync(folder, { recursive: true });
  }
}
