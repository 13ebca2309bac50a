import { describe, expect, it } from 'vitest';
import { useSmallTree, world } from '../../support/fixtures/small-tree.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useSmallTree();

describe('znode cp', () => {
  it('copies within one ensemble', async () => {
    expect(await world.run('cp', ['/app', '/copy'])).toMatchObject({
      stdout: `/copy: 6 created (on ${CONNECT})\n`,
      exitCode: 0,
    });
    expect(await world.run('diff', ['/app', '/copy'])).toMatchObject({ stdout: '', exitCode: 0 });
    expect(await world.run('cp', ['/app', '/app/inside'])).toMatchObject({ exitCode: 12 });
  });

  it('opens a second session for another ensemble', async () => {
    const { sessions, sessionStates, exitCode } = await world.run('cp', ['/app', '/copy', '--to-connect', 'other:1']);
    expect(exitCode).toBe(0);
    expect(sessions.map(({ servers }) => servers[0]?.host)).toEqual(['zoo-1', 'other']);
    expect(sessionStates).toEqual(['closed', 'closed']);
    expect(await world.run('cp', ['/app', '/x', '--to-auth-file', 'f'])).toMatchObject({ exitCode: 2 });
    expect(await world.run('cp', ['/app', '/x', '--to-connect', 'a:1', '--to-cluster', 'b'])).toMatchObject({
      exitCode: 2,
    });
  });
});
