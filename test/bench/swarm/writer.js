// writer.js HOSTS: writes until it is killed, and prints ACK for each acknowledged write.
import { setTimeout as sleep } from 'node:timers/promises';
import { openSession, parseConnectString } from '../../../dist/zookeeper/index.js';

const session = await openSession({ servers: parseConnectString(process.argv[2]).servers });
for (;;) {
  if (await session.set('/', Buffer.alloc(0)).catch(() => undefined)) console.log('ACK');
  await sleep(20);
}
