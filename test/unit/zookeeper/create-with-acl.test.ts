import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { digestId, formatAclEntry, parseAcl } from '../../../src/zookeeper/index.js';
import { makeStepwiseCreate } from '../../../src/zookeeper/npm-client/create-with-acl.js';
import type { CreationSteps } from '../../../src/zookeeper/session/writes.js';
import { failureOf } from '../../support/failure-of.js';

/** Returns steps that record their calls. The named ones fail. */
function recorded(...failing: readonly string[]): { steps: CreationSteps; log: string[]; own: string[] } {
  const log: string[] = [];
  const own: string[] = [];
  const step = async (what: string): Promise<void> => {
    log.push(what);
    if (failing.includes(what))
      throw new ZkdError('denied', `no ${what}`, { details: { reason: 'no-auth', path: '/a' } });
  };
  /** Servers may compare the digests of another algorithm. */
  const others: string[] = [];
  const nameOf = (acl: string): string =>
    own.some((entry, index) => acl.startsWith(entry) && acl.includes(others[index] ?? '-')) ? 'closed' : acl;
  return {
    log,
    own,
    steps: {
      createEmpty: async () => {
        await step('create');
        return '/a';
      },
      setAcl: (_path, acl, version) => step(`acl ${nameOf(acl.map(formatAclEntry).join())} ${version}`),
      set: (_path, version) => step(`set ${version}`),
      remove: () => step('remove'),
      authenticate: async (scheme, credential) => {
        own.push(`${scheme}:${digestId(credential)}:cdrwa`);
        others.push(`${scheme}:${digestId(credential, 'sha256')}:cdrwa`);
      },
    },
  };
}

const ACL = parseAcl('world:anyone:r');
const WHOLE = ['create', 'acl closed 0', 'set 0', 'acl world:anyone:r 1'];

describe('a node with an ACL, by the client of the npm package', () => {
  it('is restricted before it has data, and gets its final ACL last', async () => {
    const { steps, log } = recorded();
    expect(await makeStepwiseCreate()(steps, ACL, false)).toBe('/a');
    expect(log).toEqual(WHOLE);
  });

  it('needs no temporary restriction if it has no data', async () => {
    const { steps, log } = recorded();
    await makeStepwiseCreate()(steps, ACL, true);
    expect(log).toEqual(['create', 'acl world:anyone:r 0']);
  });

  it.each(WHOLE.slice(1))('is removed if "%s" fails', async (failing) => {
    const { steps, log } = recorded(failing);
    expect((await failureOf(makeStepwiseCreate()(steps, ACL, false))).message).toBe(`no ${failing}`);
    expect(log).toEqual([...WHOLE.slice(0, WHOLE.indexOf(failing) + 1), 'remove']);
  });

  it('is not removed if this session did not create it', async () => {
    const { steps, log } = recorded('create');
    await failureOf(makeStepwiseCreate()(steps, ACL, false));
    expect(log).toEqual(['create']);
  });

  it('is reported as left behind if it cannot be removed', async () => {
    const { steps } = recorded('set 0', 'remove');
    const failure = await failureOf(makeStepwiseCreate()(steps, ACL, false));
    expect(failure).toMatchObject({ code: 'denied', details: { left: '/a', reason: 'no-auth' } });
    expect(failure.suggestions).toContain('zkd znode rm /a');
  });

  it('is restricted to a random identity, one for each session', async () => {
    const { steps, own } = recorded();
    const create = makeStepwiseCreate();
    await create(steps, ACL, false);
    await create(steps, ACL, false);
    await makeStepwiseCreate()(steps, ACL, false);
    expect(own).toEqual([expect.stringMatching(/^digest:zkd-[0-9a-f]{16}:.{28}:cdrwa$/), expect.any(String)]);
    expect(new Set(own).size).toBe(2);
  });
});
