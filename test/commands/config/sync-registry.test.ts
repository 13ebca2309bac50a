/** The `config` commands find a service below the same root as the `containers` commands. */
import { beforeEach, expect, it } from 'vitest';
import {
  env,
  fileOf,
  PATH,
  sync,
  targetsNow,
  template,
  useConfigDelivery,
  world,
  worldOf,
} from '../../support/fixtures/config-delivery.js';
import { runCommand } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime({ maxJumpMs: 100 });
useConfigDelivery();

beforeEach(() => world.znodes.put('/services/web/web-2', { data: world.znodes.text('/docker/web/web-2') }));

it.each<[Record<string, string>, string[]]>([
  [{ ZKD_CONTAINERS_ROOT: '/services' }, []],
  [{ ZKD_CONTAINERS_ROOT: '/other', ZKD_REGISTRY: '/services' }, []],
  [{ ZKD_CONTAINERS_ROOT: '/other' }, ['--registry', '/services']],
])('a delivery and a template with %j and %j use the services in /services', async (variables, flags) => {
  const argv = ['--template', template, '--service', 'web', '--path', PATH, ...flags];
  expect(await sync(argv, { env: variables })).toMatchObject({ exitCode: 0 });
  expect([fileOf('web-1'), fileOf('web-2')]).toEqual([undefined, 'color blue\nweb-2\n']);
  const rendered = await runCommand('config:render', [template, ...flags], worldOf(), env({ env: variables }));
  expect(rendered.stdout).toBe('color blue\nweb-2\n');
  // The record names its registry.
  expect(await targetsNow()).toMatchObject({ exitCode: 0, targets: [{ container: 'web-2', inStep: true }] });
});
