/** What `config sync` quotes from a container does not reveal that container's secrets. */
import { beforeEach, describe, expect, it } from 'vitest';
import { env, PATH, sync, useConfigDelivery, world, worldOf } from '../../support/fixtures/config-delivery.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { runJson } from '../../support/run-command.js';

useQuickTime({ maxJumpMs: 100 });
useConfigDelivery();

const SECRET = 'tangerine-4711';
const ARGV = ['app', '--target', `shop:${PATH}`, '--exec', 'reload'];

describe('a failed --exec command that prints a secret variable', () => {
  beforeEach(async () => {
    const id = await world.engine.createContainer({ name: 'shop', image: 'web:1', env: { DB_PASSWORD: SECRET } });
    await world.engine.startContainer(id);
    // No pattern matches this line, so only the variable shows that it contains a secret.
    world.engine.onExec = () => ({ exitCode: 1, stdout: Buffer.from(`the database rejected ${SECRET} twice`) });
  });

  it('is quoted without the value in the message', async () => {
    const { exitCode, stdout, stderr } = await sync(ARGV);
    expect(exitCode).toBe(9);
    expect(stdout + stderr).toContain('the database rejected <redacted> twice');
    expect(stdout + stderr).not.toContain(SECRET);
  });

  it.each([
    ['at the cut of a long output', `${SECRET}${'.'.repeat(3995)}`],
    ['after a long line and colour codes', `${'.'.repeat(4100)} password=\x1b[1;31mother-4711`],
  ])('is quoted without a part of a secret %s', async (_, output) => {
    world.engine.onExec = () => ({ exitCode: 1, stdout: Buffer.from(output) });
    const { exitCode, stderr } = await sync(ARGV);
    expect([exitCode, stderr]).toEqual([9, expect.not.stringContaining('4711')]);
  });

  it('is quoted without the value in the JSON', async () => {
    const { exitCode, stdout, stderr } = await runJson('config:sync', ARGV, worldOf(), env());
    expect(exitCode).toBe(9);
    expect(stdout).toContain('the database rejected <redacted> twice');
    expect(stdout + stderr).not.toContain(SECRET);
  });
});
