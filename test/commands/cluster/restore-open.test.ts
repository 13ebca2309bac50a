/** `cluster restore` gives the data of a protected ensemble to no open one, unless the user asks for that. */
import { beforeEach, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createChangeWorld, type ChangeWorld } from '../../support/worlds/change-world.js';

useFakeHostPorts();

const LOGIN = '--set sessionRequireClientSASLAuth=true';
const REPLACE = 'zk --replace --from-cluster closed';
let world: ChangeWorld;
beforeEach(async () => {
  world = await createChangeWorld();
  await world.prepare('cluster:backup', 'zk ~/open.tar.gz');
  await world.prepare('cluster:restore', `~/open.tar.gz closed --size 1 ${LOGIN}`);
});

it.each([REPLACE, 'copy --size 1 --from-volume zkd-closed-1-data --from-volume zkd-closed-1-datalog'])(
  '"%s" is refused, even with --yes',
  async (line) => {
    const refused = await world.run('cluster:restore', `${line} --yes`);
    expect(refused.exitCode, refused.stderr).toBe(12);
    expect(refused.stderr).toContain('require a login');
  },
);

it('--no-secure overrides the refusal, but its variable does not', async () => {
  await world.prepare('cluster:restore', `${REPLACE} --no-secure --dry-run`);
  const refused = await world.run('cluster:restore', `${REPLACE} --yes`, { env: { ZKD_SECURE: 'false' } });
  expect(refused.exitCode, refused.stderr).toBe(12);
  expect(refused.stderr).toContain('--no-secure');
});

it('an open ensemble has to become secure before it gets the data', async () => {
  const refused = await world.run('cluster:restore', `${REPLACE} --secure --yes`);
  expect(refused.exitCode, refused.stderr).toBe(12);
  expect(refused.stderr).toContain('zkd cluster up zk --secure');
});

it('a new ensemble that inherits the requirement needs no flag', async () => {
  await world.prepare('cluster:restore', 'copy --from-cluster closed --dry-run');
});
