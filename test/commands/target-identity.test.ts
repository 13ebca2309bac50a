/** Prompts, summaries and suggestions identify their target, however it was selected. */
import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { createTargetWorld, STAGING, ZK } from '../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

const WRITE = 'znode set /app/config green';

it.each([
  ['ZKD_CLUSTER=staging', '--cluster staging'],
  ['ZKD_CLUSTER=prod', '--cluster prod'],
  ['ZKD_CONNECT=other', '--connect other'],
  [`ZKD_CONNECT=${STAGING} ZKD_CLUSTER=staging`, '--cluster staging'],
  [`ZKD_CONNECT=${ZK}/app ZKD_CLUSTER=zk`, `--connect ${ZK}/app`],
  ['ZKD_CONNECT=other ZKD_CLUSTER=zk', '--connect other'],
  ['ZKD_CLUSTER=zk DOCKER_HOST=ssh://a DOCKER_CONTEXT=b', '--cluster zk --docker-host ssh://a'],
  ['ZKD_CLUSTER=zk DOCKER_HOST=ssh://a ZKD_CONTEXT=b', '--cluster zk --context b'],
  ['ZKD_CLUSTER=zk DOCKER_CONTEXT=b', '--cluster zk --context b'],
])('with %s, a suggested command gets %s', async (variables, flags) => {
  const { contact } = await createTargetWorld();
  for (const line of ['znode get /missing', 'containers resolve missing']) {
    const { stderr } = await contact(`${variables} ${line}`);
    expect(stderr).toMatch(new RegExp(`zkd [^-]+ ${flags}$`, 'm'));
  }
});

it.each([
  [`DOCKER_HOST=ssh://a ${WRITE} --cluster zk`, '(on ensemble "zk" at ssh://a)'],
  [`${WRITE} --cluster zk --context b`, '(on ensemble "zk" in Docker context "b")'],
  [`DOCKER_HOST=ssh://a ${WRITE} --connect other`, '(on other:2181)'],
  [`${WRITE} --connect other --via-command false:%h:%p`, '(on other:2181 via "false:%h:%p")'],
  ['DOCKER_HOST=ssh://a cluster stop staging', 'Using ensemble "staging" at ssh://a'],
])('"%s" prints %s', async (line, text) => {
  const { contact } = await createTargetWorld();
  const { stdout, stderr } = await contact(line);
  expect(stdout + stderr).toContain(text);
});

it('a prompt names the current Docker context if that leads to another machine', async () => {
  const { contact, engine } = await createTargetWorld();
  engine.endpoint = { ...engine.endpoint, currentContext: 'far' };
  const questions: string[] = [];
  const answer = (question: string): boolean => {
    questions.push(question);
    return false;
  };
  await contact('znode rm /app --recursive --cluster zk', { tty: true, answer });
  expect(questions).toEqual([expect.stringContaining('On ensemble "zk" in Docker context "far": ')]);
});
