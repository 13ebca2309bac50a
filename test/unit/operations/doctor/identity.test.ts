import { describe, expect, it } from 'vitest';
import {
  explainBalancers,
  checkOneEnsemble,
  checkSameData,
} from '../../../../src/operations/doctor/checks/identity.js';
import { confirmOrphans } from '../../../../src/operations/doctor/examine/examine-sessions.js';
import { NO_RESPONSE, pass } from '../../../../src/operations/doctor/finding.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { diagnose, factsWith, HEALTHY, status } from '../../../support/doctor-facts.js';

describe('an ephemeral znode', () => {
  async function confirm(listed: readonly ('doctor' | 'holder')[], path = '/lock'): Promise<string[] | undefined> {
    const zooKeeper = new FakeZooKeeper();
    const sessions = { doctor: await openFakeSession(zooKeeper), holder: await openFakeSession(zooKeeper) };
    await sessions.holder.create('/lock', Buffer.alloc(0), { mode: 'ephemeral' });
    const dump = {
      timeouts: new Map(listed.map((name) => [sessions[name].id, null])),
      expiries: new Map(),
      ephemerals: new Map([[sessions.holder.id, [path]]]),
    };
    return confirmOrphans([sessions.holder.id], dump, sessions.doctor);
  }

  it("is an orphan only if it exists, and a dump that lists the doctor's session does not list its owner", async () => {
    expect(await confirm(['doctor'])).toEqual(['/lock']);
    expect(await confirm([])).toBeUndefined();
    expect(await confirm(['doctor', 'holder'])).toEqual([]);
    expect(await confirm(['doctor'], '/removed')).toEqual([]);
  });

  it('is removed by its path within the chroot, and never from outside of it', () => {
    const fixFor = (path: string): string =>
      String(checkSameData(factsWith({}, { orphans: [path], chroot: '/app' })).cures[0]);
    expect(fixFor('/app/lock')).toBe('zkd znode rm /lock');
    expect(fixFor('/apple')).not.toContain('znode rm');
  });
});

describe('servers that list the same members', () => {
  it.each([
    ['pass', [['a:2181', 'b:2181', 'c:2181']]],
    ['fail', [['a:2181', 'b:2181'], ['c:2181']]],
    ['unknown', [['a:2181', 'b:2181']]],
    ['unknown', undefined],
  ])('get the result %s if their writes show the ensembles %j', (status, ensembles) => {
    expect(checkOneEnsemble(factsWith({}, { identity: { ensembles, balancers: [] } })).status).toBe(status);
  });

  it('are not told to discard their data unless they are known to be one ensemble', () => {
    const facts = factsWith(
      { cause: 'its data differs', causeKind: 'data-differs' },
      { identity: { ensembles: undefined, balancers: [] } },
    );
    expect(checkSameData(facts).cures.join()).not.toContain('version-2');
  });
});

it.each([
  ['a member differs from the majority', checkSameData, factsWith({ causeKind: 'data-differs' })],
  ['two servers lead', checkOneEnsemble, factsWith(status({ mode: 'leader' }))],
  [
    'writes go to two ensembles',
    checkOneEnsemble,
    factsWith({}, { identity: { ensembles: [['a:2181'], ['c:2181']], balancers: [] } }),
  ],
])('each side is saved and compared before any is discarded if %s', (_, check, facts) => {
  expect(check(facts).cures.join('\n')).toMatch(/^.*stop the clients.*znode export.*\n.*znode diff[^]*aside/);
});

describe('a balancer', () => {
  const balancer = { name: HEALTHY.name, cause: 'a server has no quorum', isMixed: false };
  const facts = factsWith({}, { servers: [HEALTHY], identity: { ensembles: [], balancers: [balancer] } });

  it('is named as the reason for an unknown result', () => {
    expect(explainBalancers('load', NO_RESPONSE, facts).message).toContain('a different server with each connection');
  });

  it('is named for a check that any server can answer only if no server responds', () => {
    const findOpenAccess = (allowsAnonymousWrites: boolean | undefined) => {
      const servers = [{ ...HEALTHY, isExposed: undefined, allowsAnonymousWrites }];
      return diagnose({ ...facts, servers }).find(({ id }) => id === 'open-access')?.message;
    };
    expect(findOpenAccess(undefined)).toContain('a different server');
    expect(findOpenAccess(true)).toContain('any client can write');
  });

  it('makes the quorum a warning if a server behind it does not serve', () => {
    expect(explainBalancers('quorum', pass('all serve'), facts).status).toBe('warn');
  });
});
