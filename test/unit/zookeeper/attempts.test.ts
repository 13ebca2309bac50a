import { Duplex } from 'node:stream';
import { expect, it, vi } from 'vitest';
import type { OpenClient } from '../../../src/zookeeper/client.js';
import type { SessionOptions, Tunnel } from '../../../src/zookeeper/port.js';
import { attemptConnection } from '../../../src/zookeeper/session/attempts.js';
import { reopen } from '../../../src/zookeeper/session/reopen.js';
import { createFakeClient } from '../../fakes/fake-client.js';
import { FakeTree } from '../../fakes/fake-tree.js';

/** Returns servers in memory, each of which reports its host name as its mode. */
function serversInModes(modes: readonly string[]): SessionOptions {
  const connect: Tunnel['connect'] = ({ host }) =>
    new Duplex({
      read: () => undefined,
      write(_chunk, _encoding, done) {
        this.push(`Zookeeper version: 3.9.3\nMode: ${host}\n`);
        this.push(null);
        done();
      },
    });
  return { servers: modes.map((host) => ({ host, port: 2181 })), tunnel: { setupMs: 0, connect } };
}

it.each([
  { modes: ['read-only'], mayBeReadOnly: false, chosen: [] },
  { modes: ['read-only'], mayBeReadOnly: true, chosen: ['read-only'] },
  { modes: ['read-only', 'follower'], mayBeReadOnly: true, chosen: ['follower'] },
])(
  'a session with mayBeReadOnly $mayBeReadOnly chooses $chosen of $modes',
  async ({ modes, mayBeReadOnly, chosen }) => {
    const open = vi.fn<OpenClient>();
    await attemptConnection(open, { ...serversInModes(modes), mayBeReadOnly }, { timeMs: 10_000, waitedMs: 0 });
    expect(open.mock.lastCall?.[0].map(({ host }) => host)).toEqual(chosen);
  },
);

it('a session has expired if a server grants another session instead of resuming it', async () => {
  const tree = new FakeTree();
  const result = await reopen(async () => createFakeClient(tree, 'b'), serversInModes(['leader']), {
    resumeToken: createFakeClient(tree, 'a').resumeToken,
    timeoutMs: 10_000,
    signal: new AbortController().signal,
    addCredential: () => undefined,
    onLoginFailure: () => undefined,
  });
  expect(result).toBe('session-expired');
});
