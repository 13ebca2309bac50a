import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { createOneEnginePlacement } from '../../../../src/cluster/placement/one-engine.js';
import type { Engine } from '../../../../src/engine/index.js';

it("zkCli.sh runs with only Java's first compiler, and keeps the options of the image", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-zkcli-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'zkCli.sh'), '#!/bin/sh\necho "$CLIENT_JVMFLAGS" "$@"\n', { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env['PATH']}`, CLIENT_JVMFLAGS: '-Dimage=1' };
  const engine: Pick<Engine, 'exec'> = {
    async exec(_id, { command: [program = '', ...args] }) {
      const { stdout, stderr } = await promisify(execFile)(program, args, { env, encoding: 'buffer' });
      return { exitCode: 0, stdout, stderr };
    },
  };
  const request = { container: 'm1', args: ['-server', 'm1:2181'], credential: 'super:word', line: 'config' };
  const { stdout } = await createOneEnginePlacement(engine as Engine).runAdmin(request);
  expect(stdout.toString()).toBe('-XX:TieredStopAtLevel=1 -Dimage=1 -server m1:2181\n');
});
