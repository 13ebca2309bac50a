import { expect, it } from 'vitest';
import { env, fileOf, sync, targetsNow, useConfigDelivery, worldOf } from '../../support/fixtures/config-delivery.js';
import { runCommand } from '../../support/run-command.js';

useConfigDelivery();

const apply = (input: string) => runCommand('config:apply', ['-', '--app', 'app', '--yes'], worldOf(), env({ input }));

it('a file that differs only in its types is outdated, and is delivered', async () => {
  const deliver = async (): Promise<unknown> => {
    expect(await sync(['app', '--target', 'web-1:/app.json'])).toMatchObject({ exitCode: 0 });
    return JSON.parse(fileOf('web-1', '/app.json') ?? '');
  };
  await apply('debug: "false"');
  expect(await deliver()).toEqual({ color: 'blue', debug: 'false' });
  expect(await targetsNow()).toMatchObject({ exitCode: 0 });
  await apply('debug: false');
  expect((await targetsNow()).exitCode).not.toBe(0);
  expect(await deliver()).toEqual({ color: 'blue', debug: false });
});
