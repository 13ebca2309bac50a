import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openTcpListener } from '../support/machines/engine-proxy.js';
import { startSshd } from '../support/machines/sshd.js';
import { expectJsonFailure } from '../support/scenario.js';
import { resultOf, startZkd } from '../support/zkd.js';

// This takes as long as the connection timeout of ssh.
it('an engine over ssh exits with 5 if the server never responds', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'zkd-sshd.'));
  const sshd = await startSshd(folder);
  const mute = await openTcpListener((socket) => void socket.resume());
  try {
    const env = { PATH: sshd.path(), DOCKER_HOST: `ssh://127.0.0.1:${mute.port}` };
    const failure = { exitCode: 5, code: 'engine-unavailable', messageParts: ['Connection timed out'] };
    expect(
      expectJsonFailure(resultOf(await startZkd(['cluster', 'ls', '--json'], { env })), failure).suggestions.length,
    ).toBeGreaterThan(0);
  } finally {
    mute.close();
    await sshd.close();
    rmSync(folder, { recursive: true });
  }
});
