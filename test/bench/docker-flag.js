// Compares a read with --docker to zkCli.sh in the server's container. The server publishes no port.
import { PREFIX } from './leftovers.js';
import { compare, timeProcess } from './measure.js';

const CONTAINER = `${PREFIX}-unpublished`;
const docker = (...args) => timeProcess('docker', args, {});

/** Returns the benchmark of `--docker`. benches.js describes the parameter. */
export function dockerFlagBenches({ zkd, rounds, image }) {
  return {
    async 'get-docker'() {
      await docker('run', '--detach', '--name', CONTAINER, image);
      try {
        await zkd('cluster', 'wait', '--docker', CONTAINER);
        await zkd('znode', 'create', '/app', 'value', '--docker', CONTAINER);
        return await compare({
          name: 'zkd znode get --docker',
          baseline: 'docker exec zkCli.sh get',
          limit: 0.35,
          rounds: rounds(10),
          measureSubject: () => zkd('znode', 'get', '/app', '--docker', CONTAINER),
          measureBaseline: () => docker('exec', CONTAINER, 'zkCli.sh', '-waitforconnection', 'get', '/app'),
        });
      } finally {
        await docker('rm', '--force', '--volumes', CONTAINER);
      }
    },
  };
}
