// lock-times.js HOSTS PATH COUNT: times zkd's lock within one process, in the output format of kazoo/lock_times.py.
import { setTimeout as sleep } from 'node:timers/promises';
import { acquire } from '../../dist/services/recipes/hold/acquire.js';
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';

const [hosts, path, count] = process.argv.slice(2);
const { servers } = parseConnectString(hosts);
const sessions = await Promise.all([0, 1].map(() => openSession({ servers, sessionTimeoutMs: 10_000 })));
const { signal } = new AbortController();
const lock = (session, name) =>
  acquire(session, {
    path: `${path}/${name}`,
    contender: { kind: 'mutex' },
    data: Buffer.from('bench'),
    waitMs: null,
    signal,
    onWait: () => undefined,
  });

for (let done = 0; done < Number(count); done += 1) {
  const startedAt = performance.now();
  const acquired = await lock(sessions[0], 'free');
  await acquired.release();
  console.log('free', performance.now() - startedAt);
}

let holder = await lock(sessions[0], 'handed');
for (let turn = 0; turn < Number(count); turn += 1) {
  const waiter = lock(sessions[(turn + 1) % 2], 'handed').then((acquired) => ({ acquired, at: performance.now() }));
  while ((await sessions[0].children(`${path}/handed`)).children.length < 2) await sleep(2);
  // Gives the waiter time to find its predecessor and to watch it.
  await sleep(20);
  const releasedAt = performance.now();
  await holder.release();
  const { acquired, at } = await waiter;
  console.log('handed', at - releasedAt);
  holder = acquired;
}
await holder.release();
await Promise.all(sessions.map((session) => session.close()));
