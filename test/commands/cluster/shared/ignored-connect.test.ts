/** The `cluster` commands that accept --connect, but ignore ZKD_CONNECT. */
import { expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { flagsOf, loadCommands } from '../../../support/commands.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createTargetWorld, STAGING, ZK } from '../../../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

const ARGUMENTS: Record<string, string> = {
  'cluster backup': 'new.tar.gz --dry-run',
  'cluster restore': '--from-dir data --replace --dry-run',
};
const commands = [...(await loadCommands())]
  .filter(([id, command]) => id.startsWith('cluster:') && 'connect' in flagsOf(command))
  .filter(([, command]) => flagsOf(command)['connect']?.env === undefined)
  .map(([id]) => id.replace(':', ' '));

it.each(commands)('%s warns once, even with --quiet, if ZKD_CONNECT points elsewhere', async (command) => {
  const { contact } = await createTargetWorld();
  const { stderr } = await contact(`ZKD_CLUSTER=zk ZKD_CONNECT=${STAGING} ${command} ${ARGUMENTS[command] ?? ''} -q`);
  expect(stderr.match(/ignores ZKD_CONNECT/g)).toHaveLength(1);
  expect(stderr).toContain(`--connect ${STAGING}\n`);
});

it.each([
  'ZKD_CONNECT=other cluster status zk',
  'ZKD_CONNECT=other cluster status --cluster zk',
  'ZKD_CONNECT=other cluster status --docker zkd-zk-1',
  'ZKD_CONNECT=other cluster restore zk --from-dir data --replace --dry-run',
  'ZKD_CONNECT=localhost:2182/app ZKD_CLUSTER=zk cluster status',
  'ZKD_CONNECT=zkd-zk-1:2181 ZKD_CLUSTER=zk cluster status',
])('"%s" does not warn', async (line) => {
  const { contact } = await createTargetWorld();
  expect((await contact(line)).stderr).not.toContain('ZKD_CONNECT');
});

it('a variable that matches a stopped ensemble causes no warning and no request', async () => {
  const { contact, engine, prepare } = await createTargetWorld();
  await prepare('cluster:stop', 'zk');
  const listing = vi.spyOn(engine, 'listContainers');
  await contact('ZKD_CLUSTER=zk cluster status');
  const count = listing.mock.calls.length;
  expect((await contact(`ZKD_CONNECT=${ZK} ZKD_CLUSTER=zk cluster status`)).stderr).not.toContain('ZKD_CONNECT');
  expect(listing).toHaveBeenCalledTimes(2 * count);
});

it('the error about a missing name suggests the servers of the variable', async () => {
  const { contact } = await createTargetWorld();
  expect((await contact('ZKD_CONNECT=other cluster status')).stderr).toContain('--connect other:2181\n');
});
