import { beforeEach, describe, expect, it } from 'vitest';
import { completePath, MAX_PATH_CANDIDATES } from '../../../../src/cli/completion/znode-paths.js';
import { parseAcl, type ZooKeeperSession } from '../../../../src/zookeeper/index.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';

let znodes: FakeZooKeeper;
let session: ZooKeeperSession;
beforeEach(async () => {
  znodes = new FakeZooKeeper();
  for (const path of ['/app/db/url', '/app/debug', '/app/a b', '/other']) znodes.put(path);
  session = await openFakeSession(znodes, { servers: [] });
});

describe('the completions of a path', () => {
  it('are the matching children, with a slash after those that have children', async () => {
    expect(await completePath(session, '/a')).toEqual(['/app/']);
    expect(await completePath(session, '/app/')).toEqual(['/app/a b', '/app/db/', '/app/debug']);
    expect(await completePath(session, '/app/de')).toEqual(['/app/debug']);
  });

  it.each(['', 'app', '//', '/app//', '/app/../', '/missing/', '/app/x'])('are empty for %j', async (partialPath) => {
    expect(await completePath(session, partialPath)).toEqual([]);
  });

  it('include a znode that cannot be read, but not its children', async () => {
    znodes.put('/secret', { acl: parseAcl('ip:192.0.2.1:cdrwa') });
    znodes.put('/secret/key');
    expect(await completePath(session, '/s')).toEqual(['/secret']);
    expect(await completePath(session, '/secret/')).toEqual([]);
  });

  it('leave out names that would control the terminal', async () => {
    znodes.put('/app/de\u202Ecoy');
    expect(await completePath(session, '/app/de')).toEqual(['/app/debug']);
  });

  it('are bounded, and keep the common prefix of all matches', async () => {
    for (let index = 0; index < 500; index += 1) znodes.put(`/jobs/job-a${index}`);
    znodes.put('/jobs/job-b');
    const candidates = await completePath(session, '/jobs/');
    expect(candidates).toHaveLength(MAX_PATH_CANDIDATES);
    expect([candidates[0], candidates.at(-1)]).toEqual(['/jobs/job-a0', '/jobs/job-b']);
    expect(znodes.requests).toHaveLength(MAX_PATH_CANDIDATES + 1);
  });

  it('fail if the session has ended', async () => {
    await session.close();
    await expect(completePath(session, '/')).rejects.toMatchObject({ details: { reason: 'closed' } });
  });
});
