import { describe, expect, it } from 'vitest';
import { PATH, useFreeLock, world } from '../../support/fixtures/free-lock.js';

useFreeLock();

describe('lock inspect', () => {
  it.each<Record<string, string>>([{}, { ZKD_QUIET: '1' }])(
    'rejects -q with the variables %j, and shows both tests',
    async (env) => {
      const { exitCode, stdout, stderr } = await world.run('lock:inspect', ['-q', PATH], { env });
      expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
      expect(stderr).toMatch(/is free: zkd lock inspect \/locks\/job --check.*\n/);
      expect(stderr).toMatch(/is held: zkd lock inspect \/locks\/job --check.*; \[ \$\? -eq 10 \]\n/);
    },
  );

  it.each([
    [['--quiet'], {}],
    [['-q', '--check'], {}],
    [['-q', '--json'], {}],
    [['-q', '--format', '{{.lock.held}}'], {}],
    [['-q'], { ZKD_LOCK_CHECK: '1' }],
  ])('accepts %j with the variables %j', async (flags, env) => {
    expect(await world.run('lock:inspect', [PATH, ...flags], { env })).toMatchObject({ exitCode: 0, stderr: '' });
  });
});
