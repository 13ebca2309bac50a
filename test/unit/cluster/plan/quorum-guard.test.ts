import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { MemberHealth } from '../../../../src/servers/health/probes/probe-member.js';
import { quorumOf } from '../../../../src/zookeeper/index.js';
import { findQuorumLoss } from '../../../../src/cluster/plan/quorum-guard.js';
import { evaluateReadiness } from '../../../../src/cluster/health/readiness.js';
import type { MemberView } from '../../../../src/cluster/health/member-view.js';
import type { ProbeFailure } from '../../../../src/reasons.js';
import { observedMember } from '../../../support/worlds/observed-ensemble.js';
import { sampleRecord } from '../../../support/worlds/sample-ensemble.js';

const RECORD = sampleRecord({ size: 9 });

type MemberCondition = 'serving' | 'observing' | 'cut-off' | 'detached' | ProbeFailure;

function member(id: number, condition: MemberCondition): MemberView {
  if (condition === 'detached') return { ...member(id, 'port-closed'), isAttached: false };
  const isUnresponsive = condition !== 'serving' && condition !== 'observing' && condition !== 'cut-off';
  const mode = condition === 'observing' ? 'observer' : 'follower';
  const health: MemberHealth = {
    id,
    role: condition === 'observing' ? 'observer' : 'participant',
    probeFailure: isUnresponsive ? condition : null,
    status: isUnresponsive
      ? null
      : { version: '3.9.3', mode, zxid: 1n, nodeCount: 5, connections: 1, outstanding: 0, latencyMs: null },
    epoch: 1,
    servers: null,
    serversVersion: null,
    serverId: null,
    syncedFollowers: null,
    mismatches: null,
  };
  const view = { id, health, observed: observedMember(RECORD, id), isAttached: true, unreachableReason: null };
  if (condition === 'cut-off') return { ...view, roundTrip: { outcome: 'silent' } };
  return isUnresponsive
    ? view
    : { ...view, roundTrip: { outcome: 'done', session: { id: 1n, password: Buffer.alloc(0) } } };
}

const ensemble = (...members: MemberCondition[]): MemberView[] =>
  members.map((condition, index) => member(index + 1, condition));
const lossOf = (members: readonly MemberView[], ...affected: number[]) =>
  findQuorumLoss({ name: 'zk', members, affected, command: 'stop' });

describe('stopping or removing members', () => {
  it('is rejected with a suggestion if it would break the quorum', () => {
    const loss = lossOf(ensemble('serving', 'serving', 'serving'), 3, 1);
    expect(loss).toMatchObject({
      code: 'refused',
      suggestions: ['zkd cluster status zk', 'Run the same command with --force'],
      details: { cluster: 'zk', members: [3, 1], serving: [1, 2, 3], needed: 2, override: '--force' },
    });
    expect(loss?.message).toBe(
      'Stopping members 3, 1 would break the quorum of ensemble "zk": 3 of 3 voting members are serving, 1 would be left in sync, and a quorum needs 2',
    );
  });

  it('is described with the verb of the command', () => {
    const members = ensemble('serving');
    const wording = (['stop', 'restart', 'rm'] as const).map(
      (command) => findQuorumLoss({ name: 'zk', members, affected: [1], command })?.message,
    );
    expect(wording).toEqual([
      expect.stringMatching(/^Stopping member 1 /),
      expect.stringMatching(/^Restarting member 1 /),
      expect.stringMatching(/^Removing member 1 /),
    ]);
  });

  it.each<[string, MemberCondition[], number[]]>([
    ['one of three', ['serving', 'serving', 'serving'], [2]],
    ['two of five', ['serving', 'serving', 'serving', 'serving', 'serving'], [1, 5]],
    ['the same one twice', ['serving', 'serving', 'serving'], [2, 2]],
    ['all observers', ['serving', 'observing', 'observing'], [2, 3]],
    ['a voter that does not serve', ['serving', 'serving', 'port-closed'], [3]],
    ['what has no quorum', ['serving', 'detached', 'not-serving'], [1]],
    ['what is all silent', ['not-serving', 'not-serving', 'not-serving'], [1, 2, 3]],
    ['nobody', ['serving'], []],
  ])('is allowed: %s', (_, members, affected) => expect(lossOf(ensemble(...members), ...affected)).toBeUndefined());

  it.each<[string, MemberCondition[], number[]]>([
    ['the only one', ['serving'], [1]],
    ['a voter whose partner is still starting', ['not-serving', 'port-closed', 'detached'], [1]],
    ['one of two', ['serving', 'serving'], [1]],
    ['two of four', ['serving', 'serving', 'serving', 'serving'], [1, 2]],
    ['the second of three', ['serving', 'serving', 'port-closed'], [1]],
    ['a voter that observers do not make up for', ['serving', 'serving', 'port-closed', 'observing', 'observing'], [2]],
    ['the second of three, while the first only claims to be a follower', ['serving', 'serving', 'cut-off'], [1]],
    ['a voter whose partner may serve without answering zkd', ['serving', 'port-closed', 'silent'], [1]],
    ['a voter that answers but may not say how it is', ['not-whitelisted', 'not-whitelisted', 'port-closed'], [1]],
  ])('is rejected: %s', (_, members, affected) =>
    expect(lossOf(ensemble(...members), ...affected)).toMatchObject({ code: 'refused' }),
  );

  it.each<[string, MemberView]>([
    ['zkd cannot reach it', { ...member(3, 'port-closed'), unreachableReason: 'its port is not published' }],
    ['no write was tried through it', { ...member(3, 'port-closed'), health: member(3, 'serving').health }],
  ])('does not rely on a member that cannot be checked, because %s', (_, unchecked) => {
    const members = [...ensemble('serving', 'serving'), unchecked];
    expect(evaluateReadiness(members).evaluations[2]?.inSync).toBeNull();
    expect(lossOf(members, 1)).toMatchObject({ code: 'refused' });
  });

  it('is rejected exactly if an existing quorum would be lost', async () => {
    const condition = fc.constantFrom<MemberCondition>('serving', 'observing', 'detached', 'not-serving');
    await fc.assert(
      fc.property(
        fc.array(condition, { minLength: 1, maxLength: 9 }),
        fc.array(fc.integer({ min: 1, max: 9 })),
        (members, affected) => {
          const voters = members.filter((state) => state !== 'observing').length;
          const serving = members.filter((state) => state === 'serving').length;
          const left = members.filter((state, index) => state === 'serving' && !affected.includes(index + 1)).length;
          const isLost = serving >= quorumOf(voters) && left < quorumOf(voters);
          expect(lossOf(ensemble(...members), ...affected) !== undefined).toBe(isLost);
        },
      ),
    );
  });
});
