import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { SECRET_PATH } from '../../../../src/cluster/placement/placed-container.js';
import { reconfigure } from '../../../../src/cluster/apply/reconfigure.js';
import { createSwarmPlacement } from '../../../../src/cluster/placement/swarm.js';
import type { Engine, SwarmCalls } from '../../../../src/engine/index.js';

it('shows the credential neither in the arguments of programs nor in the output', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-reconfigure-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const seen = join(folder, 'arguments');
  const program = (name: string, work: string): Promise<void> =>
    writeFile(join(folder, name), `#!/bin/bash\nprintf '%s\\n' "$@" >>${seen}\n${work}\n`, { mode: 0o755 });
  // Like the real one, this command line repeats its input.
  await Promise.all([program('zkCli.sh', 'exec cat'), program('grep', 'exec /bin/grep "$@"')]);
  await writeFile(join(folder, 'secret'), 'super:hidden\nsha1 digest\n');
  let output = '';
  const swarm: Pick<SwarmCalls, 'execInSidecar'> = {
    async execInSidecar(_id, { command }) {
      const [bash = '', ...rest] = command.map((word) => word.replaceAll(SECRET_PATH, join(folder, 'secret')));
      const env = { PATH: `${folder}:${process.env['PATH']}` };
      ({ stdout: output } = await promisify(execFile)(bash, rest, { env }));
      return { exitCode: 0, stdout: Buffer.from(output), stderr: Buffer.alloc(0) };
    },
  };
  await reconfigure(createSwarmPlacement({ swarm } as Engine), {
    container: 'm1',
    args: ['-server', 'host1:2181'],
    credential: 'super:hidden',
    change: {
      action: 'remove',
      members: [{ id: 3, role: 'participant', container: 'm3', port: 2181, internalPort: 2181 }],
    },
  });
  expect(output).toContain('reconfig -remove 3');
  expect(output).not.toContain('hidden');
  const shown = await readFile(seen, 'utf8');
  expect(shown).toContain('host1:2181');
  expect(shown).not.toContain('hidden');
});
