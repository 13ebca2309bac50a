import { describe, expect, it } from 'vitest';
import { createReport, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import { Unavailable } from '../../../../src/servers/access/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import { parseServerList } from '../../../../src/zookeeper/index.js';
import { DOWN, factsWith, HEALTHY, inside, settings, status } from '../../../support/doctor-facts.js';

/** Only the first server has `host` in server.3. zkd has no shells. */
function concludeWith(host: string, first: Partial<ServerFacts> = {}, more: object = {}) {
  const servers = factsWith(first).servers.map((server, index) => {
    const hosts = ['10.0.0.1', '10.0.0.2', index === 0 ? host : '10.0.0.3'];
    const lines = Object.fromEntries(hosts.map((each, at) => [`server.${at + 1}`, `${each}:2888:3888`]));
    return {
      ...server,
      name: `10.0.0.${index + 1}:2181`,
      runtime: undefined,
      ...settings({ serverId: index + 1, ...lines, ...more }),
    };
  });
  return createReport(factsWith({}, { servers })).conclusion;
}

describe('the conclusion', () => {
  it('names an outdated line while all servers are serving', () => {
    expect(concludeWith('10.0.0.9')).toMatchObject({
      state: 'degraded',
      causes: [expect.stringContaining('server.3 is 10.0.0.9:2888:3888 on 10.0.0.1:2181')],
      nextSteps: [expect.stringContaining('server.3 to 10.0.0.3:2888:3888')],
    });
  });

  it('stays healthy for a name that may belong to the same machine', () => {
    expect(concludeWith('zk3').state).toBe('healthy');
  });

  it('does not blame the list of a member that has missed a reconfiguration', () => {
    expect(concludeWith('10.0.0.9', DOWN).causes.join()).toContain('server.3');
    expect(concludeWith('10.0.0.9', DOWN, { dynamicConfigFile: '/conf/dynamic' }).causes.join()).not.toContain(
      'server.3',
    );
  });
});

const OLD = '10.0.0.9';
const NEW = '10.0.0.3';

/** Returns a host that does not allow `conf`, and was started a minute ago. `file` and `running` are in server.3. */
function hostWith(id: number, { file = NEW, running = NEW, fileAge = 10 } = {}): ServerFacts {
  const linesWith = (third: string) =>
    ['10.0.0.1', '10.0.0.2', third].map((host, at) => [`server.${at + 1}`, `${host}:2888:3888`] as const);
  const configured = Object.fromEntries(linesWith(file).map(([key, value]) => [`configured ${key}`, value]));
  return {
    ...HEALTHY,
    ...inside({ myid: id, pid: 7, 'process age': 60_000, 'config age': fileAge, ...configured }),
    ...status({ mode: id === 2 ? 'leader' : 'follower' }),
    name: `10.0.0.${id}:2181`,
    runtime: undefined,
    settings: new Map([...HEALTHY.settings].filter(([key]) => key !== 'server.1')),
    reportedMembers: parseServerList(
      linesWith(running)
        .map((line) => line.join('='))
        .join('\n'),
    ),
  };
}

function examine(...servers: ServerFacts[]) {
  const { conclusion, checks } = createReport(factsWith({}, { servers }));
  return { ...conclusion, check: checks.find(({ id }) => id === 'settings')?.status };
}

describe('a zoo.cfg that is newer than the process', () => {
  it.each([NEW, '0.0.0.0'])('needs a restart for a replacement that listens on %s', (own) => {
    const outdated = [1, 2].map((id) => hostWith(id, { running: OLD }));
    expect(examine(...outdated, hostWith(3, { file: own, running: own }))).toMatchObject({
      state: 'degraded',
      causes: [expect.stringContaining(`still ${OLD}`)],
      nextSteps: [expect.stringContaining('restart 10.0.0.1:2181, 10.0.0.2:2181, one at a time')],
    });
  });

  it.each([
    ['was written just before the start', { fileAge: 59 }, 'pass'],
    ['was only touched', {}, 'unknown'],
    ["differs only from the leader's znode", { running: OLD }, 'warn'],
  ])('is healthy if it %s', (_, leader, check) => {
    const followers = [1, 3].map((id) => hostWith(id, { fileAge: 100 }));
    expect(examine(...followers, hostWith(2, leader))).toMatchObject({ state: 'healthy', check });
  });

  it.each([
    [OLD, true],
    [NEW, false],
  ])('explains a failed connection to %s: %s', (host, isExplained) => {
    const lines = [
      `ERROR - Unexpected exception, retries exceeded. tries=4, remaining init limit=1, connecting to /${host}:2888`,
      'java.net.NoRouteToHostException: No route to host',
    ];
    const log = analyzeLog(
      lines.map((line) => ({ line })),
      { state: 'not-serving' },
    );
    const servers = [1, 2, 3].map((id) => {
      const { name, processFacts } = hostWith(id);
      return { ...DOWN, name, processFacts, isLooking: true, log: id === 3 ? undefined : log };
    });
    expect(String(examine(...servers).nextSteps[0]).startsWith('Restart ZooKeeper on 10.0.0.1')).toBe(isExplained);
  });
});

describe('an address that no other member lists', () => {
  const members = [1, 2, 3].map((id) => hostWith(id));

  it('is named if it has the id of its replacement', () => {
    expect(examine(...members, { ...hostWith(3, { file: OLD, running: OLD }), name: `${OLD}:2181` })).toMatchObject({
      state: 'degraded',
      causes: [`${NEW}:2181 and ${OLD}:2181 run with the same myid 3, which the other members list at ${NEW}`],
      nextSteps: [expect.stringMatching(/^Switch off/)],
    });
  });

  it('may be a second name of a member', () => {
    expect(examine(...members, { ...hostWith(3), name: 'zk3:2181' }).state).toBe('healthy');
  });

  it.each([
    ['zk3.invalid', /^In --connect, check that zk3.invalid:2181 .* list member 3 at 10.0.0.3$/],
    [NEW, /Check the host/],
  ])('is doubted before a replacement is suggested: %s', (name, step) => {
    const process = new Unavailable('its host cannot be reached', { machine: { kind: 'host', name } });
    const lost = { ...DOWN, name: `${name}:2181`, unavailable: { process } };
    expect(examine(...members.with(2, lost)).nextSteps[0]).toMatch(step);
  });
});
