/** `cluster logs`, `cluster trace` and `doctor` on pods whose ports cannot be reached, with a fake kubectl. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../../src/errors.js';
import { exitNumber } from '../../../../src/exit-codes.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createFakeKubectl, forbidden, statefulSet, type KubectlResponse } from '../../../fakes/fake-kubectl.js';
import { readCapturedPod } from '../../../support/pods/captured.js';
import { createRemoteWorld } from '../../../support/worlds/remote-world.js';

useFakeHostPorts();

const { pod } = readCapturedPod('healthy');
const at = (second: number, line: string): string => `2026-01-01T00:00:0${second}.5Z ${line}\n`;
const election = (id: number): string =>
  `2026-01-01 00:00:00,000 [myid:${id}] - INFO  [QuorumPeer:FastLeaderElection@1] - New election. My id = ${id}, proposed zxid=0x5`;

function podNamed(name: string, lastState: object = {}): object {
  const containerStatuses = pod.status?.containerStatuses?.map((status) => ({ ...status, lastState }));
  return { ...pod, metadata: { name }, status: { ...pod.status, containerStatuses } };
}

const RESTARTED = podNamed('zk-0', { terminated: { exitCode: 1, finishedAt: '2026-01-01T00:00:02Z' } });

/** kubectl may neither forward a port nor run a relay. */
const PORT_DENIAL = new ZkdError('denied', 'forbidden', {
  details: { reason: 'tunnel-failed', permission: 'create pods/portforward' },
});
const deny = (): Promise<never> => Promise.reject(PORT_DENIAL);
const queryServer = Object.assign(() => deny(), { roundTrip: deny });

async function run(id: string, line: string, responses: Record<string, KubectlResponse> = {}) {
  const world = await createRemoteWorld();
  const kubectl = await createFakeKubectl({
    'statefulsets.apps zk': statefulSet('zk', 2),
    'get pods': { items: [RESTARTED, podNamed('zk-1')] },
    'get events': { items: [] },
    '--previous': at(1, election(7)) + at(2, 'crash'),
    'logs zk-0': at(4, 'again'),
    'logs zk-1': at(3, election(8)),
    ...responses,
  });
  return world.run(id, `--kube prod/zk ${line}`.trim(), { env: kubectl.env, queryServer });
}

describe('cluster logs --kube', () => {
  it('merges the previous and the current containers, under the ids that the logs show', async () => {
    const { stdout, exitCode } = await run('cluster:logs', '');
    expect(stdout).toBe(`member-7 | ${election(7)}\nmember-7 | crash\nmember-8 | ${election(8)}\nmember-7 | again\n`);
    expect(exitCode).toBe(0);
  });

  it('counts --tail across both containers', async () => {
    const { stdout } = await run('cluster:logs', '--member 7 --tail 2');
    expect(stdout).toBe('member-7 | crash\nmember-7 | again\n');
  });

  it('applies --since to fractions of a second', async () => {
    const { stdout } = await run('cluster:logs', '--since 2026-01-01T00:00:03.6Z --json');
    const time = '2026-01-01T00:00:04.500000000Z';
    expect(JSON.parse(stdout)).toEqual({ time, member: 7, server: 'zk-0:2181', stream: 'stdout', line: 'again' });
  });

  it('shows a container once if it is both the current and the previous one', async () => {
    const { stdout } = await run('cluster:logs', '--member 7', { 'logs zk-0': at(1, election(7)) + at(2, 'crash') });
    expect(stdout.match(/crash/g)).toHaveLength(1);
  });

  it('does without a previous container that the node has removed', async () => {
    const { stdout, exitCode } = await run('cluster:logs', '--member 1', {
      '--previous': 'unable to retrieve container logs',
    });
    expect({ stdout, exitCode }).toEqual({ stdout: 'member-1 | again\n', exitCode: 0 });
  });

  it('is partial without one pod', async () => {
    const { stdout, stderr, exitCode } = await run('cluster:logs', '', { 'get pods': RESTARTED });
    expect(stdout).toContain('again');
    expect(stderr).toContain('(zk-1:2181) cannot be read: its pod does not exist');
    expect(exitCode).toBe(exitNumber('partial'));
  });

  it('names a missing permission, and does not wait for it', async () => {
    const denial = forbidden('get', 'pods/log');
    const { stderr, exitCode } = await run('cluster:logs', '--follow', {
      '--previous': denial,
      'logs zk-0': denial,
      'logs zk-1': denial,
    });
    expect(stderr).toContain('"get pods/log"');
    expect(exitCode).toBe(exitNumber('denied'));
  });

  it.each([
    ['cluster:logs', '--export out', exitNumber('usage')],
    ['cluster:logs', '--member 1', exitNumber('not-found')],
    ['cluster:trace', '--log zk.log', exitNumber('usage')],
  ])('rejects %s %s', async (id, line, exitCode) => {
    expect(await run(id, line)).toMatchObject({ exitCode, stdout: '' });
  });
});

it('cluster trace --kube shows the elections of a previous container', async () => {
  const { stdout } = await run('cluster:trace', '');
  expect(stdout).toMatch(/ 7 +election: [^]* 8 +election: /);
});

it('doctor --kube checks the pods and their logs without the permission to connect', async () => {
  const { stdout } = await run('doctor', '--all', { ' exec ': forbidden('create', 'pods/exec') });
  expect(stdout).toMatch(/^unknown +quorum .*"create pods\/portforward"/m);
  expect(stdout).toMatch(/^unknown +disk .*"create pods\/exec"/m);
  expect(stdout).toMatch(/^pass +pods /m);
  expect(stdout).toMatch(/^pass +log /m);
});
