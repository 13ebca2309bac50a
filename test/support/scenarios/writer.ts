/** A client that keeps writing during a backup. */
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { succeed } from '../scenario.js';

/** Writes until `end` is called. `done` has the paths of all acknowledged writes. */
export async function startWriter(connect: string): Promise<{ readonly done: string[]; end(): Promise<void> }> {
  const session = await openSession({ servers: parseConnectString(connect).servers });
  const done: string[] = [];
  const stop = new AbortController();
  const work = (async () => {
    while (!stop.signal.aborted)
      done.push(await session.create('/written-', Buffer.from('x'), { mode: 'persistent-sequential' }));
  })();
  return {
    done,
    async end() {
      stop.abort();
      await work;
      await session.close();
    },
  };
}

export async function childrenIn(connect: string, path = '/'): Promise<string[]> {
  return (await succeed<{ children: string[] }>(['znode', 'ls', path, '--connect', connect])).children;
}
