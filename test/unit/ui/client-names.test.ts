/** The names of the busiest clients. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { SessionLoad } from '../../../src/operations/top/index.js';
import type { Owner } from '../../../src/servers/sessions/index.js';
import { ClientNames } from '../../../src/ui/feeds/client-names.js';

it('a connected client that describes itself gets its name with the next lookup, 15 seconds later', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const address = '10.0.0.1:1';
  const sessions = [{ id: '0x1', address }] as SessionLoad[];
  let owner = { address, declared: null } as Owner;
  const lookUp = vi.fn(async () => new Map([['0x1', owner]]));
  const names = new ClientNames(lookUp);
  await names.addTo(sessions);
  owner = { address, declared: { pid: 7 } } as Owner;
  vi.advanceTimersByTime(14_000);
  await names.addTo(sessions);
  expect(lookUp).toHaveBeenCalledOnce();
  vi.advanceTimersByTime(1000);
  expect(await names.addTo(sessions)).toMatchObject([{ owner }]);
});
