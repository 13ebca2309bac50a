/** The owner of a lock, as seen through the members' own addresses, through second addresses, and through balancers. */
import { beforeAll, describe, expect, it } from 'vitest';
import { openSession, parseConnectString } from '../../../src/zookeeper/index.js';
import { balance } from '../../support/round-robin.js';
import { run, useEnsembles } from '../../support/scenario.js';

const PATH = '/addresses';

const ensembles = useEnsembles();
let members: string[];
beforeAll(async () => {
  const { cluster } = await ensembles.share(3);
  members = cluster.connect.split(',');
  const session = await openSession({ servers: parseConnectString(members[1] ?? '').servers });
  ensembles.defer(() => session.close());
  await session.create(PATH, Buffer.alloc(0), { mode: 'ephemeral' });
});

const inspect = (addresses: readonly string[]) => run(['lock', 'inspect', PATH, '--connect', addresses.join()]);
const heldAt = (member: number | null) => ({
  lock: { holders: [{ owner: { member, address: expect.any(String) as string } }] },
});

describe("the member of a lock's holder", () => {
  it('is known at the addresses of the members', async () => {
    expect(await inspect(members)).toMatchObject({ stderr: '', document: heldAt(2) });
  });

  it('is known, and there is one ensemble, if each member has a second address', async () => {
    const aliases = await Promise.all(members.map((member) => balance([member])));
    expect(await inspect([...members, ...aliases])).toMatchObject({ stderr: '', document: heldAt(2) });
  });

  it('is unknown behind a balancer', async () => {
    const stderr = expect.stringContaining('reaches a different server with each connection') as string;
    expect(await inspect([await balance(members)])).toMatchObject({ stderr, document: heldAt(null) });
  });

  it.each([0, 1, 2])('is never another member behind two balancers, if one starts with address %i', async (start) => {
    const rotated = [...members.slice(start), ...members.slice(0, start)];
    const { document } = await inspect([await balance(members), await balance(rotated)]);
    expect(document).toMatchObject(heldAt(expect.toBeOneOf([2, null]) as number));
  });
});
