// Measures zkd's startup, and compares the lifecycle of an ensemble with docker compose and direct engine calls.
import { measureBareEngine, measureBareRestarts } from './bare-engine.js';
import { openCompose } from './compose.js';
import { compare, compareSeveral, timeProcess } from './measure.js';

const bareNode = () => timeProcess(process.execPath, ['-e', '0']);
/** Stands for the build of a job. It keeps one core busy for eight seconds. */
const build = () => timeProcess(process.execPath, ['-e', 'while (performance.now() < 8000);']);

export function ensembleBenches({ ensemble: { up, remove, name, containers }, zkd, rounds, image }) {
  return {
    async compose() {
      const ports = [24171, 24172, 24173];
      const documented = openCompose(image, ports, { isTuned: false });
      const tuned = openCompose(image, ports, { isTuned: true });
      const upAndDown = async (compose) => {
        const times = [await compose.up(), await compose.down()];
        await compose.remove();
        return times;
      };
      try {
        return await compareSeveral({
          comparisons: [
            { name: 'cluster up --size 3', baseline: 'docker compose up --wait' },
            { name: 'cluster down', baseline: 'docker compose down', goal: 0.85 },
            { name: 'cluster up --size 3', baseline: 'docker compose up --wait, tuned as zkd does' },
            { name: 'cluster down', baseline: 'docker compose down, tuned as zkd does' },
          ],
          rounds: rounds(5),
          async measure() {
            const [theirUp, theirDown] = await upAndDown(documented);
            const [tunedUp, tunedDown] = await upAndDown(tuned);
            const ourUp = await up();
            const ourDown = await zkd('cluster', 'down', name, '--quiet');
            await remove();
            return [theirUp, ourUp, theirDown, ourDown, tunedUp, ourUp, tunedDown, ourDown];
          },
        });
      } finally {
        await Promise.all([documented.close(), tuned.close()]);
      }
    },
    up: () =>
      compare({
        name: 'cluster up --size 3',
        baseline: 'three bare engine starts',
        subject: 'zkd cluster up',
        rounds: rounds(10),
        goal: 1.1,
        measureBaseline: () => measureBareEngine(image, [24191, 24192, 24193]),
        async measureSubject() {
          const tookMs = await up();
          await remove();
          return tookMs;
        },
      }),
    'behind-build': () =>
      compare({
        name: 'up --no-wait before a build, and cluster wait after it',
        baseline: 'zkd cluster up',
        rounds: rounds(3),
        async measureBaseline() {
          const tookMs = await up();
          await remove();
          return tookMs;
        },
        async measureSubject() {
          const startMs = await up('--no-wait');
          await build();
          const waitMs = await zkd('cluster', 'wait', name, '--quiet');
          await remove();
          return startMs + waitMs;
        },
      }),
    async roll() {
      await up();
      // The heap alternates between two values, so that each round has something to change.
      let heap = 256;
      try {
        return await compare({
          name: 'a changed heap, three members',
          baseline: 'three bare restarts',
          subject: 'zkd cluster up --heap',
          rounds: rounds(5),
          goal: 1.2,
          measureBaseline: () => measureBareRestarts(containers, [24181, 24182, 24183]),
          measureSubject: () =>
            zkd('cluster', 'up', name, '--quiet', '--heap', `${(heap = heap === 256 ? 257 : 256)}m`),
        });
      } finally {
        await remove();
      }
    },
    async status() {
      await up('--size', '5', '--heap', '64m');
      try {
        return await compare({
          name: 'zkd cluster status, 5 members',
          baseline: 'zkd cluster ps',
          subject: 'zkd cluster status',
          rounds: rounds(20),
          goal: 1.5,
          measureBaseline: () => zkd('cluster', 'ps', name),
          measureSubject: () => zkd('cluster', 'status', name),
        });
      } finally {
        await remove();
      }
    },
    version: () =>
      compare({
        name: 'zkd --version',
        baseline: 'node -e 0',
        subject: 'zkd --version',
        rounds: rounds(20),
        goal: 3,
        measureBaseline: bareNode,
        measureSubject: () => zkd('--version'),
      }),
    async ps() {
      await up();
      try {
        return await compare({
          name: 'zkd cluster ps',
          baseline: 'node -e 0',
          subject: 'zkd cluster ps',
          rounds: rounds(20),
          goal: 5,
          startMs: 50,
          measureBaseline: bareNode,
          measureSubject: () => zkd('cluster', 'ps', name),
        });
      } finally {
        await remove();
      }
    },
    async noop() {
      await up();
      try {
        return await compare({
          name: 'cluster up, nothing to do',
          baseline: 'zkd cluster ps',
          subject: 'zkd cluster up',
          rounds: rounds(20),
          goal: 1.4,
          measureBaseline: () => zkd('cluster', 'ps', name),
          measureSubject: () => zkd('cluster', 'up', name, '--quiet'),
        });
      } finally {
        await remove();
      }
    },
  };
}
