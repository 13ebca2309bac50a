/** The survey that backups, the history, runbooks and purges share, and what each of them makes of its errors. */
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { planServerPurge } from '../../../src/operations/disk/server-purge.js';
import { surveyEnsemble } from '../../../src/operations/runbook/survey.js';
import { NO_CONTAINER } from '../../../src/servers/access/index.js';
import { Connection } from '../../../src/servers/connection/index.js';
import { surveyServers } from '../../../src/servers/copies/index.js';
import { queryServer } from '../../../src/zookeeper/index.js';

const signal = new AbortController().signal;
const inspectorOptions = { adminUrls: [], warn() {}, queryEngine: async () => undefined };
const FAILURES = ['refused', 'not-serving', 'tunnel-failed'] as const;

/** Connects to zk1, zk2 and so on. Each responds with its mode, or fails with that reason. */
function connectTo(states: readonly string[], countZnodes = (_host: string) => 5): Connection {
  const servers = states.map((_, index) => ({ host: `zk${index + 1}`, port: 2181 }));
  return new Connection(
    { servers, platform: { accessTo: () => NO_CONTAINER } },
    {
      resolveHost: async () => [],
      openSession: () => Promise.reject(new Error('No session may be needed')),
      async queryServer({ host }) {
        const state = states[Number(host.slice(2)) - 1];
        const reason = FAILURES.find((each) => each === state);
        if (reason) throw new ZkdError('zookeeper-unavailable', 'The probe has failed', { details: { reason } });
        return `Zookeeper version: 3.9.3\nZxid: 0x1\nMode: ${state}\nNode count: ${countZnodes(host)}\n`;
      },
    },
  );
}

function surveyForRunbook(states: readonly string[]) {
  const recovery = { kind: 'rescue', fromMember: undefined } as const;
  const target = { connection: connectTo(states), targetName: 'zk', targetFlags: [] };
  const route = { kind: 'hosts', execVia: 'env' } as const;
  const observer = { start() {}, end() {}, update() {}, warn() {} };
  const openEngine = () => Promise.reject(new Error('No engine may be needed'));
  const context = { signal, observer, openEngine, probe: queryServer, defer() {} };
  return surveyEnsemble({ ...target, file: 'recover.sh', recovery, route, program: [] }, 'recovery', context);
}

const planPurge = (states: readonly string[]) =>
  planServerPurge({ name: 'zk', connection: connectTo(states), inspectorOptions, keep: undefined, signal });

describe('a survey of servers', () => {
  it('reads the serving members together, after all others, and keeps the order of the servers', async () => {
    const events: string[] = [];
    const connection = connectTo(['leader', 'refused', 'follower', 'not-serving']);
    const hosts = await surveyServers({ connection, inspectorOptions, signal }, async ({ address: { host } }) => {
      events.push(`start ${host}`);
      await setImmediate();
      events.push(`end ${host}`);
      return host;
    });
    expect(events.join(', ')).toBe('start zk2, start zk4, end zk2, end zk4, start zk1, start zk3, end zk1, end zk3');
    expect(hosts).toEqual(['zk1', 'zk2', 'zk3', 'zk4']);
  });

  it.each([
    ['a write in progress', 1, [5, 5, 5]],
    ['other data', Infinity, [5, 6, 5]],
  ])('asks again if a member has more znodes at the same zxid, because of %s', async (_, responses, expected) => {
    let remaining = responses;
    const countZnodes = (host: string) => (host === 'zk2' && remaining-- > 0 ? 6 : 5);
    const modes = ['leader', 'follower', 'follower'];
    const servers = await connectTo(modes).findServers(signal);
    const request = { connection: connectTo(modes, countZnodes), inspectorOptions, signal, servers };
    expect(await surveyServers(request, async ({ status }) => status?.nodeCount)).toEqual(expected);
  });

  it.each([
    ['two leaders', ['leader', 'follower', 'leader']],
    ['two standalone servers', ['standalone', 'standalone']],
    ['a follower and a standalone server', ['follower', 'standalone']],
  ])('does not take %s for one ensemble', async (_title, states) => {
    const message = expect.stringContaining('not one ensemble') as string;
    await expect(surveyForRunbook(states)).rejects.toMatchObject({ code: 'refused', message });
    await expect(planPurge(states)).rejects.toMatchObject({ code: 'usage', message });
  });

  it.each([[['follower', 'leader', 'follower']], [['standalone']]])('accepts the modes %j', async (states) => {
    const { servers } = await surveyForRunbook(states);
    expect(servers.map(({ status }) => status?.mode)).toEqual(states);
  });

  it('does not take a server behind a broken tunnel for a stopped one', async () => {
    const error = { details: { reason: 'tunnel-failed' } };
    await expect(surveyForRunbook(['leader', 'tunnel-failed'])).rejects.toMatchObject(error);
    await expect(planPurge(['leader', 'tunnel-failed'])).rejects.toMatchObject(error);
  });
});
