// Compares a read with --docker to zkCli.sh in the server's container. The server publishes no port.
import { PREFIX } from './leftovers.js';
import { compare, timeProcess } from './measure.js';

const CONTAINER = `${PREFIX}-unpublished`;
const docker = (...args) => timeProcess('docker', args, {});

/** Calls `work` with the flags that select a new server, and a function that times zkCli.sh in its container. */
export async function withUnpublishedServer({ zkd, image, runFlags = [] }, work) {
  const target = ['--docker', CONTAINER];
  const zkCli = (...args) => docker('exec', CONTAINER, 'zkCli.sh', '-waitforconnection', ...args);
  await docker('run', '--detach', '--name', CONTAINER, ...runFlags, image);
  try {
    await zkd('cluster', 'wait', ...target);
    return await work({ target, zkCli });
  } finally {
    await docker('rm', '--force', '--volumes', CONTAINER);
  }
}

/** Returns the benchmark of `--docker`. benches.js describes the parameter. */
export function dockerFlagBenches({ zkd, rounds, image }) {
  return {
    'get-docker': () =>
      withUnpublishedServer({ zkd, image }, async ({ target, zkCli }) => {
        await zkd('znode', 'create', '/app', 'value', ...target);
        return compare({
          name: 'zkd znode get --docker',
          baseline: 'docker exec zkCli.sh get',
          goal: 0.35,
          rounds: rounds(10),
          measureSubject: () => zkd('znode', 'get', '/app', ...target),
          measureBaseline: () => zkCli('get', '/app'),
        });
      }),
  };
}
