// Measures `doctor`, including its search for the largest subtrees, on one server with a million znodes.
import { OPEN_ACL, openSession } from '../../dist/zookeeper/index.js';
import { against } from './measure.js';

const PARENTS = 4;
const NODES = 1_000_000;
const PER_TRANSACTION = 5000;

async function fill() {
  const session = await openSession({ servers: [{ host: '127.0.0.1', port: 24181 }] });
  const create = (path) => ({ kind: 'create', path, data: Buffer.alloc(0), acl: OPEN_ACL });
  for (let app = 0; app < PARENTS; app += 1) await session.transact([create(`/app-${app}`)]);
  for (let first = 0; first < NODES; first += PER_TRANSACTION) {
    const parent = `/app-${(first / PER_TRANSACTION) % PARENTS}/part-${first}`;
    const children = Array.from({ length: PER_TRANSACTION - 1 }, (_, index) => `${parent}/${index}`);
    await session.transact([parent, ...children].map(create));
  }
  await session.close();
}

export const doctorBenches = ({ ensemble: { up, name }, zkd, rounds }) => ({
  async doctor() {
    await up('--size', '1', '--heap', '2g');
    await fill();
    const doctor = () => zkd('doctor', '--cluster', name);
    return against(`doctor, ${NODES} znodes`, 3000, rounds(3), doctor);
  },
});
