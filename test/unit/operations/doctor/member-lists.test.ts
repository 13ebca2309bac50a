import { describe, expect, it } from 'vitest';
import { createReport, type ServerFacts } from '../../../../src/operations/doctor/index.js';
import { DOWN, factsWith, settings } from '../../../support/doctor-facts.js';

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
