/**
 * If an ensemble does not become ready, `up` exits with 7 and prints the causes and the last log lines. It removes what
 * it created, unless --keep-on-failure is passed.
 */
import { describe, expect, it } from 'vitest';
import {
  listResources,
  docker,
  expectHumanFailure,
  expectJsonFailure,
  expectNothingLeft,
  IMAGE,
  status,
  succeed,
  useEnsembles,
  ensembleResources,
} from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
const ARGS = ['--client-port', 'auto', '--image', IMAGE, '--heap', '64m'] as const;

interface CauseWithLog {
  readonly member: number;
  readonly cause: string;
  readonly log: readonly string[];
}

it('up exits with 7 if members cannot reach each other, and both up and status report their causes', async () => {
  const name = ensembles.name();
  const network = `${name}-mute`;
  // On this network, the host can reach every container, but containers cannot reach each other.
  await docker('network', 'create', '--opt', 'com.docker.network.bridge.enable_icc=false', network);
  ensembles.defer(() => docker('network', 'rm', network));
  const args = ['cluster', 'up', name, ...ARGS, '--network', network, '--timeout', '6s', '--keep-on-failure', '--json'];
  const failure = expectJsonFailure(await zkd(args), {
    exitCode: 7,
    code: 'timeout',
    messageParts: [`Ensemble "${name}" did not become ready within 6 s`, '--keep-on-failure'],
  });
  const causes = failure.details['causes'] as CauseWithLog[];
  // A member names a peer as soon as its first connection has timed out.
  const looking = /^it is looking for a leader: the election is not over(; it cannot connect to member \d at .*)?$/;
  const expected = [1, 2, 3].map((member) => ({ member, cause: expect.stringMatching(looking) as string }));
  expect(causes.map(({ member, cause }) => ({ member, cause }))).toEqual(expected);
  for (const { log } of causes) {
    // The lines show what the member did, not the queries that it received.
    expect(log.join('\n')).toMatch(/election|Notification|Cannot open channel|QuorumCnxManager|FastLeaderElection/i);
    expect(log.join('\n')).not.toMatch(/Processing \w+ command/);
  }
  expect(await listResources(name)).toEqual({ ...ensembleResources(name, 3), networks: [] });
  expect(await status(name)).toMatchObject({
    healthy: false,
    causes: expected,
    cluster: { leader: null, epoch: null },
  });
  await succeed(['cluster', 'down', name, '--volumes']);
  await expectNothingLeft(name);
});

describe('members that crash', () => {
  it('end the wait long before the timeout, and everything is removed', async () => {
    const name = ensembles.name();
    const args = ['cluster', 'up', name, ...ARGS, '--size', '1', '--set', 'initLimit=abc', '--timeout', '5m'];
    const messageParts = [
      `Ensemble "${name}" cannot become ready`,
      /member 1: crash loop: .*its configuration is not valid .*abc/,
      /^  member 1: .*abc.*\n(    \| .+\n?){1,5}/m,
      'has been removed',
    ];
    expectHumanFailure(await zkd(args), { exitCode: 7, messageParts });
    await expectNothingLeft(name);
  });

  it('also end the wait early if the engine does not restart them', async () => {
    const name = ensembles.name();
    const args = [
      'cluster',
      'up',
      name,
      ...ARGS,
      '--size',
      '1',
      '--restart',
      'no',
      '--set',
      'initLimit=abc',
      '--timeout',
      '5m',
      '--json',
    ];
    const messageParts = [
      `Ensemble "${name}" cannot become ready`,
      /member 1: not running: exited with code [1-9]\d*: .*abc/,
    ];
    const failure = expectJsonFailure(await zkd(args), { exitCode: 7, code: 'timeout', messageParts });
    const causes = failure.details['causes'] as CauseWithLog[];
    expect(causes.flatMap(({ log }) => log).join('\n')).toContain('abc');
    await expectNothingLeft(name);
  });
});
