import { expect, it } from 'vitest';
import { runCommand } from '../../../support/run-command.js';

const SERVERS = '--connect 127.0.0.1:2181';

it.each([
  ['rescue --kube prod/zk', '--runbook recover.sh'],
  [`restore night.tar.gz ${SERVERS}`, '--runbook recover.sh'],
  ['rescue zk --runbook recover.sh', 'require --docker, --kube'],
  ['restore night.tar.gz zk --replace --runbook recover.sh', 'require --docker, --kube'],
  ['rescue zk --exec-via env', 'require --docker, --kube'],
  [`rescue ${SERVERS}/app --runbook recover.sh`, 'whole ensemble'],
  [`restore --from-volume old ${SERVERS} --runbook recover.sh`, 'only a backup file'],
  [`restore night.tar.gz ${SERVERS} --runbook recover.sh --size 5`, '--size applies only'],
])('cluster %s is a usage error that mentions "%s"', async (line, text) => {
  const [verb, ...argv] = line.split(' ');
  const result = await runCommand(`cluster:${verb}`, argv, new Error('No engine'));
  expect(result).toMatchObject({ exitCode: 2, openings: [], stderr: expect.stringContaining(text) as string });
});

it('an existing file is not replaced with a runbook', async () => {
  const argv = [...SERVERS.split(' '), '--runbook', 'package.json', '--dry-run'];
  expect(await runCommand('cluster:rescue', argv, new Error('No engine'))).toMatchObject({ exitCode: 4 });
});
