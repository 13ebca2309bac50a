import { expect, it, onTestFinished, vi } from 'vitest';
import { LeaseCheck } from '../../../../src/services/registry/agent/lease-check.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { failureOf } from '../../../support/failure-of.js';

it('a successful reply that is read one session timeout late does not confirm a lease', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const server = new FakeZooKeeper();
  const session = await openFakeSession(server);
  const path = await session.create('/lease', Buffer.alloc(0), { mode: 'ephemeral' });
  const create = session.create.bind(session);
  session.create = (...request) =>
    create(...request).finally(() => {
      // The process is suspended with the reply in its socket.
      vi.advanceTimersByTime(session.timeoutMs);
      server.expire(session);
    });
  const options = { timeoutMs: 1000, signal: new AbortController().signal, onDelay: () => undefined };
  const check = new LeaseCheck(session, path, options);
  expect(await failureOf(check.confirm())).toMatchObject({ details: { reason: 'lease-lost' } });
});
