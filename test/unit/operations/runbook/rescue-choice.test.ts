/** What a rescue decides before it stops any server. On real servers: test/e2e/cluster/frozen-leader.test.ts. */
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { checkRescue, needsAllFiles } from '../../../../src/operations/runbook/rescue-choice.js';
import { findElectionRisk } from '../../../../src/operations/runbook/restart-risks.js';
import { NO_CONTAINER, Unavailable } from '../../../../src/servers/access/index.js';
import type { ServerCopy } from '../../../../src/servers/copies/index.js';
import { parseBranchName, readInventory, Stock } from '../../../../src/zookeeper/files/index.js';
import { formatLog } from '../../../../src/zookeeper/files/transaction-log.js';
import type { ServerStatus } from '../../../../src/zookeeper/index.js';
import { logOf, snapshotOf, stepsOf, type Files } from '../../../support/data-files.js';
import { failureOf } from '../../../support/failure-of.js';

const FIRST = 0x1_0000_0001n;
const upTo = (count: number): Files => ({ 'snapshot.0': snapshotOf(''), 'log.100000001': logOf(FIRST, count) });
const continued = (count: number): Files => ({ ...upTo(2), 'log.200000001': logOf(0x2_0000_0001n, count) });
/** Has a tail that the second epoch has left out, and has followed that epoch up to its write number `count`. */
const rejoined = (tail: number, count: number): Files => ({
  ...upTo(2 + tail),
  'snapshot.200000004': snapshotOf('', { mzxid: 0x2_0000_0004n }),
  'log.200000005': logOf(0x2_0000_0005n, count - 4),
});

type Server = readonly ['serving' | 'down', Files?];

async function surveyOf(all: readonly Server[]) {
  const copies: ServerCopy[] = [];
  for (const [index, [state, files]] of all.entries()) {
    if (!files) continue;
    const entries = Object.entries(files).map(([name, bytes]) => ({ name, content: Readable.from([bytes]) }));
    copies.push({
      name: `zk${index + 1}`,
      myId: index + 1,
      isServed: state === 'serving',
      inventory: await readInventory(Readable.from(entries)),
      location: { folders: new Map(), read: () => Readable.from([]) },
      settings: new Map(),
      members: new Map(),
      dataFolders: ['/zk'],
    });
  }
  const stock = new Stock(copies);
  const servers = all.map(([state], index) => {
    const name = `zk${index + 1}`;
    const copy = stock.copies.find((each) => each.name === name);
    const status = state === 'serving' ? ({ mode: 'follower' } as ServerStatus) : undefined;
    const unread = copy ? undefined : new Unavailable('it has no shell');
    return {
      name,
      address: { host: name, port: 2181 },
      access: NO_CONTAINER,
      status,
      copy,
      unread,
      members: undefined,
    };
  });
  return { servers, stock, names: servers.map(({ name }) => name) };
}

function rescueFrom(name?: string) {
  const { server, selector } = parseBranchName(name ?? '');
  return { kind: 'rescue', fromMember: name ? Number(server) : undefined, fromBranch: selector } as const;
}

const check = async (servers: readonly Server[], name?: string): Promise<string> =>
  (await checkRescue(rescueFrom(name), await surveyOf(servers))).join('\n');

async function rejectionOf(servers: readonly Server[], name?: string): Promise<string> {
  const { code, message, suggestions } = await failureOf(check(servers, name));
  return [code, message, ...suggestions].join('\n');
}

describe('with one history', () => {
  const serving: Server = ['serving', upTo(5)];

  it('no rescue is needed if a quorum has all writes', async () => {
    expect(await rejectionOf([serving, serving, ['down', upTo(1)]])).toMatch(/^negative(?!.*Stop)/s);
  });

  it.each([
    ['the same zxid', 0n, /^refused.*zk3 has 29 znodes/],
    ['another zxid', 1n, /^negative No rescue is needed if new writes/],
  ])('the quorum is not called complete if a member has more znodes at %s', async (_, lead, expected) => {
    const survey = await surveyOf([serving, serving, serving]);
    const servers = survey.servers.map((server) => {
      const state = server.name === 'zk3' ? { zxid: FIRST + lead, nodeCount: 29 } : { zxid: FIRST, nodeCount: 5 };
      return { ...server, status: { ...server.status, ...state } as ServerStatus };
    });
    const { code, message } = await failureOf(checkRescue(rescueFrom(), { ...survey, servers }));
    expect(`${code} ${message}`).toMatch(expected);
  });

  it('a rescue is possible despite a quorum if a member cannot be read', async () => {
    expect(await check([serving, serving, ['down']])).toContain('writes that zk3 has');
  });

  it('a rescue is needed if emptied members have passed the zxid of the survivor', async () => {
    const sessions = [0n, 1n, 2n].map((count) => ({
      ...stepsOf(count).open(),
      zxid: FIRST + count,
      timeMs: Date.now(),
    }));
    const emptied: Server = ['serving', { ...upTo(0), 'log.100000001': formatLog(sessions) }];
    expect(await check([emptied, emptied, ['down', upTo(2)]])).toContain('the files of zk3 have other writes');
  });

  it('a named member is installed, because only that ends all sessions', async () => {
    expect(await check([serving, serving, serving], '2')).toContain('The runbook interrupts it');
  });

  it("a stopped member's dropped proposals are no reason to stop the quorum", async () => {
    const servers: Server[] = [
      ['serving', continued(9)],
      ['serving', continued(9)],
      ['down', upTo(3)],
    ];
    expect(await rejectionOf(servers)).toMatch(/^negative.*--from-member 3@0x100000003.*Stop the server zk3/s);
    expect(await check(servers, '3@0x100000003')).toContain('The runbook interrupts it');
  });
});

describe('with two histories', () => {
  const withLater = (count: number): Server[] => [
    ['serving', rejoined(100, count)],
    ['serving', continued(count)],
    ['serving', continued(count + 1)],
  ];

  it.each([
    [200, ['stopped/zk3@0x2000000c9', 'stopped/zk1@0x100000066']],
    [9, ['stopped/zk1@0x100000066', 'stopped/zk3@0x20000000a']],
  ])('after %i later writes, the choices are %j', async (count, choices) => {
    expect((await check(withLater(count))).match(/(?<=--choose )\S+/g)).toEqual(choices);
  });

  it.each(['1@0x200000009', '2', '2@0x200000005', '3'])(
    'the served data %s leads to the repair of zk1',
    async (name) => {
      const rejection = await rejectionOf(withLater(9), name);
      expect(rejection).toMatch(/^negative.*zk1 has 100 writes.*Once all other members serve.*Stop the server zk1/s);
      expect(rejection).not.toMatch(/server zk[23]/);
    },
  );

  it('an ensemble that cannot spare a member gets the served data from a runbook', async () => {
    expect(await check(withLater(9).slice(0, 2), '2')).toContain('The runbook interrupts it');
  });

  it('only a bare name warns that it selects other data than its server serves', async () => {
    expect(await check(withLater(9), '1')).toMatch(
      /branch 1@0x100000066, and not .* current data, which is 1@0x200000009/,
    );
    expect(await check(withLater(9), '1@0x100000066')).not.toContain('selects');
  });

  it('the loss of a named branch is counted before the stop', async () => {
    expect(await check(withLater(9), '1@0x100000066')).toContain('1@0x100000066 loses 10 writes');
    expect(await check(withLater(9).slice(1), '1')).not.toContain('loses');
  });

  it('a name that fits no branch is rejected', async () => {
    expect(await rejectionOf(withLater(9), '1@0x300000001')).toMatch(/^refused/);
  });

  it('zkd warns that --cancel would change the history only if a member that is down would be elected', async () => {
    const ahead: Files = { ...upTo(2), 'log.300000001': logOf(0x3_0000_0001n, 1) };
    const risksWith = async (files: Files) =>
      findElectionRisk(await surveyOf([['down', files], ...withLater(9).slice(1)]));
    expect(await risksWith(ahead)).toEqual([expect.stringMatching(/^After a stop, --cancel .* zk1 would win/)]);
    expect(await risksWith(upTo(100))).toEqual([]);
  });

  it('older files are read if the branch may start in them', async () => {
    const withOlder = async (servers: readonly Server[]) => {
      const survey = await surveyOf(servers);
      Object.assign(survey.stock.copies[0]?.inventory ?? {}, { unreadSnapshots: [1n] });
      return needsAllFiles(rescueFrom(), survey);
    };
    expect(await withOlder(withLater(9))).toBe(true);
    expect(await withOlder(withLater(9).slice(1))).toBe(false);
    expect(needsAllFiles(rescueFrom(), await surveyOf(withLater(9)))).toBe(false);
  });
});
