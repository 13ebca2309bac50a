// Compares reads that are piped into `znode shell` with the same lines in zkCli.sh, and the completion of a path with
// `znode get`. The ensemble has three members, which is zkd's default.
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';
import { compare, timeProcess } from './measure.js';
import { openZkCli } from './zkcli.js';

const HOSTS = '127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183';
const env = { ZKD_CONNECT: HOSTS, ZKD_CLUSTER: '', CI: '' };
const PARENT = '/explore';
const DATA = 'some-value';
const PATHS = Array.from({ length: 1000 }, (_, index) => `${PARENT}/node-${String(index).padStart(3, '0')}`);

/** Returns the benchmarks of the shell and of completion. benches.js describes the parameter. */
export function explorationBenches({ ensemble, rounds, zkdScript }) {
  const zkd = (args, options) => timeProcess(process.execPath, [zkdScript, ...args], env, options);

  const within = async (work) => {
    try {
      await ensemble.up();
      await createZnodes();
      return await work();
    } finally {
      await ensemble.remove();
    }
  };

  return {
    shell: () =>
      within(async () => {
        const zkCli = openZkCli(ensemble.containers[0], 24181, HOSTS);
        const reads = {
          input: PATHS.map((path) => `get ${path}\n`).join(''),
          isComplete: (stdout) => stdout.split(DATA).length - 1 === PATHS.length,
        };
        try {
          return await compare({
            name: '1,000 piped reads in znode shell',
            baseline: `zkCli.sh, ${zkCli.location}`,
            rounds: rounds(10),
            goal: 0.3,
            measureBaseline: () => zkCli.run([], reads),
            measureSubject: () => zkd(['znode', 'shell'], reads),
          });
        } finally {
          zkCli.close();
        }
      }),
    completion: () =>
      within(() => {
        const partial = `${PARENT}/node-04`;
        // The script for bash passes the last word twice: as it is on the line, and as the part to replace.
        const args = ['completion', 'candidates', '--shell=bash', '--', 'znode', 'get', partial, partial];
        return compare({
          name: 'completion of a path, 10 of 1,000 children',
          baseline: 'zkd znode get',
          rounds: rounds(20),
          goal: 1.2,
          measureBaseline: () => zkd(['znode', 'get', `${partial}0`], { isComplete: (stdout) => stdout === DATA }),
          measureSubject: () => zkd(args, { isComplete: (stdout) => stdout.split(partial).length - 1 === 10 }),
        });
      }),
  };
}

async function createZnodes() {
  const session = await openSession({ servers: parseConnectString(HOSTS).servers });
  try {
    await session.create(PARENT, Buffer.alloc(0));
    await Promise.all(PATHS.map((path) => session.create(path, Buffer.from(DATA))));
  } finally {
    await session.close();
  }
}
