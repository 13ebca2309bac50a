import { describe, expect, it } from 'vitest';
import { client, useClientSession, world } from '../../../support/fixtures/client-session.js';
import type { RunOptions } from '../../../support/run-command.js';

useClientSession();

describe('child watches', () => {
  /** The second member has one data watch. It reports these totals, one after the other. */
  function withTotals(...totals: number[]): RunOptions {
    const queryServer = world.members.probeWith(async (server, word, options) => {
      if (word !== 'mntr' || server.port !== 2182) return world.members.probe(server, word, options);
      return `zk_watch_count\t${totals.shift()}\n`;
    });
    return { queryServer };
  }

  it('are counted for a session that is alone on its member', async () => {
    const { document, stderr } = await world.json('session:ls', ['--watches'], withTotals(501, 501));
    expect(document['sessions']).toMatchObject([{ watches: 1, childWatches: 500 }, { childWatches: 0 }]);
    expect(stderr).toBe('');
    const { stdout } = await world.run('session:inspect', [client.id, '--watches'], withTotals(501, 501));
    expect(stdout).toContain('child watches: 500');
  });

  it('are unknown if they may belong to several sessions, and a warning has their number', async () => {
    await world.client('worker-2');
    const { stdout, stderr } = await world.run('session:ls', ['--watches'], withTotals(501, 501));
    expect(stdout.match(/ unknown /g)).toHaveLength(2);
    expect(stderr).toContain('127.0.0.1:2182 has 500 child watches');
  });

  it('are unknown if the total changes while the data watches are listed', async () => {
    const { document, stderr } = await world.json('session:ls', ['--watches'], withTotals(1, 8));
    expect(document['sessions']).toMatchObject([{ childWatches: null }, {}]);
    expect(stderr).toContain('are changing');
  });
});
