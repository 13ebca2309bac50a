/** Commands on the imitation of ClickHouse Keeper. */
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { TreeRecord } from '../../../src/znodes/index.js';
import { OPEN_ACL } from '../../../src/zookeeper/acl.js';
import { formatServer, openSession, parseConnectString, queryServer } from '../../../src/zookeeper/index.js';
import type { ServerAddress } from '../../../src/zookeeper/index.js';
import { startKeeper, type Keeper } from '../../support/keeper/keeper.js';
import { expectEverydayWork } from '../../support/scenarios/any-server.js';
import { at } from '../../support/scenarios/balanced-services.js';
import { useEnsembles, type StatusDocument } from '../../support/scenario.js';
import { followZkd, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const EMPTY = Buffer.alloc(0);
const LIMIT = { timeoutMs: 20_000 };

let backend: ServerAddress;
let keeper: Keeper;

beforeEach(async () => {
  const { cluster } = await ensembles.share();
  backend = at(parseConnectString(cluster.connect).servers, 0);
  keeper = await startKeeper(backend, ['leader', 'follower', 'follower', 'observer']);
});

const follower = () => at(keeper.members, 1);

async function run(command: string, { exitCode = 0, input = '', connect = keeper.connect } = {}) {
  const result = await zkd([...command.split(' '), '--connect', connect], { input });
  expect(result.exitCode, `${command}: ${result.stdout}${result.stderr}`).toBe(exitCode);
  return result;
}

const read = async (command: string, options = {}) =>
  JSON.parse((await run(`${command} --json`, options)).stdout) as StatusDocument & {
    warnings: string[];
    sessions: unknown;
  };

async function open(sessionTimeoutMs = 40_000) {
  const session = await openSession({ servers: [follower().address], sessionTimeoutMs });
  onTestFinished(() => session.close());
  return session;
}

describe('the health of Keeper', () => {
  it('is good, and its members have their own ids and roles', async () => {
    const { healthy, cluster, warnings } = await read('cluster status');
    expect(healthy).toBe(true);
    expect(cluster.members).toMatchObject([{ id: 11 }, { id: 12 }, { id: 13 }, { id: 14, role: 'observer' }]);
    expect(warnings).toEqual(['zkd could not verify that the servers belong to one ensemble']);
    await run('cluster wait');
  });

  it('is good according to the doctor', async () => {
    const { stdout } = await run('doctor --all --deep');
    expect(stdout).toMatch(/^Healthy/);
    expect(stdout).toContain('3 of 3 voting members');
    expect(stdout).not.toMatch(/cannot write|forces an election|not a member|4lw/);
  });

  it("is not taken from the leader's count of followers", async () => {
    follower().hasLeader = false;
    const connect = formatServer(at(keeper.members, 0).address);
    const { warnings } = await read('cluster status', { connect });
    expect(warnings.join()).toContain('does not include members 12, 13');
    expect((await run('doctor --all', { connect })).stdout).toContain('1 of 3 voting members are confirmed');
  });

  it.each(['hangs-up', 'times-out'] as const)('is bad if a member %s at the test write', async (fault) => {
    follower().transactionFault = fault;
    const { causes } = await read('cluster status', { exitCode: 10 });
    expect(causes).toMatchObject([{ member: 12 }]);
  });

  it('is checked again without leaving a session, and fails once the member has no leader', async () => {
    const { address } = follower();
    const { session: after } = await queryServer.roundTrip(address, LIMIT);
    const countSessions = async () => (await queryServer(backend, 'dump', LIMIT)).match(/^\s*0x\w+/gm)?.length ?? 0;
    const before = await countSessions();
    expect(await queryServer.roundTrip(address, { ...LIMIT, after })).toMatchObject({ outcome: 'done' });
    await expect.poll(countSessions, { timeout: 5000 }).toBeLessThanOrEqual(before);
    follower().hasLeader = false;
    expect(await queryServer.roundTrip(address, { ...LIMIT, after })).toEqual({ outcome: 'closed' });
  });
});

describe('a session on Keeper', () => {
  it('serves the everyday commands', () => expectEverydayWork({ env: { ZKD_CONNECT: keeper.connect } }));

  it('is listed with its member, unlike the connection of a four-letter word', async () => {
    const { id } = await open();
    const { sessions } = await read('session ls');
    expect(sessions).toContainEqual(expect.objectContaining({ id, member: 12 }));
    expect(JSON.stringify(sessions)).not.toContain('0xffffffffffffffff');
  });

  it('is not opened on a member without a leader', async () => {
    for (const member of keeper.members.slice(1)) member.hasLeader = false;
    for (let round = 0; round < 8; round += 1) await run('znode ls /');
  });

  it('outlives its timeout while it only reads from a follower', async () => {
    const session = await open(4000);
    const end = performance.now() + 1.2 * session.timeoutMs;
    while (performance.now() < end) await session.exists('/');
    expect(session.state).toBe('connected');
  });

  it('has expired if the server grants another one in its place', async () => {
    const session = await open();
    for (const socket of follower().sessions.keys()) socket.destroy();
    await expect.poll(() => session.state).toBe('expired');
  });

  it('does not leave its server, because it could not be resumed', async () => {
    const session = await open();
    session.leaveServer();
    expect(await session.exists('/')).not.toBeNull();
    expect(session.state).toBe('connected');
  });

  it('survives the attempt to create a znode with a time to live', async () => {
    const session = await open();
    const creation = session.create('/brief', EMPTY, { mode: 'ttl', ttlMs: 60_000 });
    await expect(creation).rejects.toMatchObject({ details: { reason: 'unsupported' } });
    expect(await session.exists('/brief')).toBeNull();
    expect((await run('znode create /brief --ttl 1m', { exitCode: 1 })).stderr).toContain('on ClickHouse Keeper');
  });

  it('is seen to end by a watch on the parent of its znode', async () => {
    const session = await open();
    await session.create('/replicas', EMPTY);
    await session.create('/replicas/active', EMPTY, { mode: 'ephemeral' });
    const watch = followZkd(['znode', 'watch', '/replicas', '--connect', keeper.connect]);
    await watch.waitForOutput('Watching');
    await session.close();
    await watch.waitForOutput('active');
  });
});

it('a four-letter word that Keeper rejects is told from one with an empty response', async () => {
  const query = () => queryServer(follower().address, 'wchc', LIMIT);
  await expect(query()).rejects.toMatchObject({ details: { reason: 'not-whitelisted' } });
  expect((await run('cluster query wchc', { exitCode: 11 })).stderr).toContain('four_letter_word_allow_list');
  keeper.words.add('wchc');
  expect(await query()).toBe('');
});

describe("Keeper's znodes", () => {
  const recordsOf = (text: string) => JSON.parse(`[${text.trim().split('\n').slice(1, -1).join()}]`) as TreeRecord[];

  it('are exported as open and without /keeper, and can be imported again', async () => {
    await run('config set shop/color blue');
    const { stdout: input } = await run('znode export /');
    for (const { path, acl } of recordsOf(input)) expect(acl, path).toEqual(OPEN_ACL);
    expect(input).not.toContain('/keeper');
    await run('znode rm /config --recursive --yes');
    await run('znode import -', { input });
    expect(await read('config get shop/color')).toMatchObject({ value: 'blue' });
  });

  it('can be imported from an export that has empty ACLs and /keeper, but not with unknown ACLs', async () => {
    const direct = { connect: formatServer(backend) };
    await run('znode create /app x');
    await run('znode rm /keeper/config', direct);
    await run('znode rm /keeper/api_version', direct);
    const { stdout } = await run('znode export /', direct);
    expect(stdout, 'on ZooKeeper, it is an ordinary znode').toContain('/keeper');
    const withAcl = (acl: string) => stdout.replaceAll(JSON.stringify(OPEN_ACL), acl);
    await run('znode rm /app');
    await run('znode import -', { input: withAcl('null'), exitCode: 9 });
    await run('znode get /app', { exitCode: 3 });
    await run('znode import -', { input: withAcl('[]') });
    expect(await read('znode get /app')).toMatchObject({ data: 'x' });
  });

  it('keep their sequence counter in a copy, however often the children were set', async () => {
    const session = await open();
    const append = (parent: string) => session.create(`${parent}/log-`, EMPTY, { mode: 'persistent-sequential' });
    for (const parent of ['/log', '/used']) {
      await session.create(parent, EMPTY);
      const first = await append(parent);
      for (let count = 0; count < 20; count += 1) await session.set(first, EMPTY);
    }
    await session.delete(await append('/log'));
    await session.delete(await append('/log'));
    await session.delete('/used/log-0000000000');
    expect(recordsOf((await run('znode export /log')).stdout)[0]?.nextSequence).toBe(3);
    await run('znode cp /log /used --mode overwrite --keep-counters --yes');
    expect(Number((await append('/used')).slice(-10))).toBeGreaterThanOrEqual(3);
  });

  it('are not reported as protected or limited by what Keeper ignores', async () => {
    await run('znode create /app');
    await run('znode quota set /app --count 3', { exitCode: 12 });
    expect((await run('znode acl set /app world:anyone:ra', { exitCode: 1 })).stderr).toContain('open to everyone');
  });

  it('include the children of /keeper, which no command tries to change', async () => {
    expect((await run('znode ls / --recursive')).stdout).toContain('keeper/config');
    await run('znode create /app');
    for (const command of ['rm /keeper --recursive --yes', 'mv /keeper /other', 'cp /app /keeper/app'])
      await run(`znode ${command}`, { exitCode: 12 });
  });
});
