/** Commands that keep running can wait for what they need at their start. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { runCommand, type RunOptions } from '../support/run-command.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { signalsFromNow } from '../support/signals.js';
import { createWorld } from '../support/worlds/ensemble-world.js';
import { CONNECT } from '../support/worlds/znode-world.js';

useQuickTime();

describe.each([
  'containers:agent',
  'lb:sync --watch',
  'leader:run /leader -- true',
  'config:watch',
  'config:exec app -- true',
  'config:render - --out /nonexistent/file --watch',
  'config:sync app --service web --path /file --watch',
])('%s without ZooKeeper', (line) => {
  const [id = '', ...argv] = line.split(' ');
  const outage = new ZkdError('zookeeper-unavailable', 'No server responds');
  const run = (flags: string[], openError: RunOptions['openError']) =>
    runCommand(id, [...flags, ...argv], createWorld(), {
      env: { ZKD_CONNECT: CONNECT },
      input: '{{get "app/key"}}',
      openError,
    });

  it('exits with 6 by default', async () => {
    expect(await run([], outage)).toMatchObject({ exitCode: 6 });
  });

  it('keeps trying with --retry-start, and reports the cause once', async () => {
    const send = signalsFromNow();
    let attempts = 0;
    const { exitCode, stderr } = await run(['--retry-start'], () => {
      attempts += 1;
      if (attempts === 20) send('SIGTERM');
      return outage;
    });
    expect(exitCode).toBe(143);
    expect(stderr.match(/No server responds/g)).toHaveLength(1);
  });

  it('does not retry wrong credentials', async () => {
    expect(await run(['--retry-start'], new ZkdError('denied', 'Wrong password'))).toMatchObject({ exitCode: 11 });
  });
});
