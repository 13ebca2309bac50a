// Measures `doctor`, including its search for the largest subtrees, on one server with a million znodes. Also
// measures what a silent host and the applications of a compose project add to it.
import { execFileSync } from 'node:child_process';
import { OPEN_ACL, openSession } from '../../dist/zookeeper/index.js';
import { against, compare, timeProcess } from './measure.js';

/** The default of `--timeout`. */
const CONNECTION_TIMEOUT_MS = 10_000;
const PARENTS = 4;
const PER_TRANSACTION = 5000;

async function fill(count) {
  const session = await openSession({ servers: [{ host: '127.0.0.1', port: 24181 }] });
  const create = (path) => ({ kind: 'create', path, data: Buffer.alloc(0), acl: OPEN_ACL });
  for (let app = 0; app < PARENTS; app += 1) await session.transact([create(`/app-${app}`)]);
  for (let first = 0; first < count; first += PER_TRANSACTION) {
    const parent = `/app-${(first / PER_TRANSACTION) % PARENTS}/part-${first}`;
    const children = Array.from(
      { length: Math.min(PER_TRANSACTION, count - first) - 1 },
      (_, index) => `${parent}/${index}`,
    );
    await session.transact([parent, ...children].map(create));
  }
  await session.close();
}

const APPLICATIONS = 30;
/** Each has a long log and keeps writing. One in five is a client of ZooKeeper, whose log zkd has to parse. */
const LOG_SCRIPT = `line='[2026-01-01 00:00:00,000] INFO [Server id=1] Completed request %g for /orders in 3 ms (shop.http.RequestLog)'
seq -f "$line" 20000
[ $(($0 % 5)) != 0 ] || echo 'INFO Session establishment complete on server zookeeper:2181, session id = 0x1001'
while sleep 1; do echo "$line"; done`;

/** Returns the name of the container. */
function runService(project, service, ...args) {
  const name = `${project}-${service}-1`;
  const labels = Object.entries({ project, service }).map(
    ([key, value]) => `--label=com.docker.compose.${key}=${value}`,
  );
  execFileSync('docker', ['run', '--detach', `--name=${name}`, ...labels, ...args]);
  return name;
}

export const doctorBenches = ({ ensemble: { up, name, containers }, image, zkd, zkdScript, nodes, rounds }) => ({
  async 'doctor-compose'() {
    const project = `${name}-shop`;
    const started = [];
    try {
      started.push(runService(project, 'zookeeper', image));
      for (let index = 0; index < APPLICATIONS; index += 1)
        started.push(
          runService(project, `app${index}`, '--network=none', '--entrypoint=sh', image, '-c', LOG_SCRIPT, `${index}`),
        );
      await zkd('cluster', 'wait', '--docker', project);
      await zkd('znode', 'create', '/app', '--docker', project);
      return await compare({
        name: `doctor, project with ${APPLICATIONS} talkative containers`,
        // For metrics, the doctor neither reads the applications nor searches for earlier data.
        baseline: 'the checks of the server alone',
        goal: 1.5,
        rounds: rounds(5),
        measureBaseline: () => zkd('doctor', '--docker', project, '--output', 'prometheus'),
        measureSubject: () => zkd('doctor', '--docker', project),
      });
    } finally {
      if (started.length > 0) execFileSync('docker', ['rm', '--force', '--volumes', ...started]);
    }
  },

  async doctor() {
    await up('--size', '1', '--heap', '2g');
    const count = nodes(1_000_000);
    await fill(count);
    const doctor = () => zkd('doctor', '--cluster', name);
    return against(`doctor, ${count} znodes`, 3000, rounds(3), doctor);
  },

  async 'doctor-silent-host'() {
    await up('--size', '3');
    const connect = '127.0.0.1:24181,127.0.0.1:24182,127.0.0.1:24183';
    const login = `docker exec -i zkd-${name}-$((%p - 24180))`;
    const doctor = (execVia, expected) => {
      const args = ['-c', '"$@" || [ $? = 10 ]', 'sh', process.execPath, zkdScript, 'doctor'];
      const isComplete = (report) => report.includes(expected);
      return timeProcess('sh', [...args, '--connect', connect, '--exec-via', execVia], {}, { isComplete });
    };
    return against('doctor, additional time for a silent host', CONNECTION_TIMEOUT_MS, rounds(3), async () => {
      await zkd('cluster', 'wait', name);
      const healthyMs = await doctor(login, '3 of 3 servers');
      // The member with the lowest id does not win the first election, so the others keep serving.
      execFileSync('docker', ['pause', containers[0]]);
      try {
        return (await doctor(`[ %p != 24181 ] || sleep 600; ${login}`, 'cannot be reached')) - healthyMs;
      } finally {
        execFileSync('docker', ['unpause', containers[0]]);
      }
    });
  },
});
