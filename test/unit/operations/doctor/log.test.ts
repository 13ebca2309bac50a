import { describe, expect, it } from 'vitest';
import { analyzeLog } from '../../../../src/servers/server-log/analyze.js';
import { checkSavedLog, explainOutage, checkLog } from '../../../../src/operations/doctor/checks/log.js';
import type { ServerFacts } from '../../../../src/operations/doctor/server-facts.js';
import type { ServerRuntime } from '../../../../src/servers/access/index.js';
import { readSample } from '../../../support/logs/samples.js';
import { DOWN, factsWith, RUNTIME } from '../../../support/doctor-facts.js';

const analyze = (name: string) => analyzeLog(readSample(name));
const inContainer = (more: Partial<ServerRuntime>): Partial<ServerFacts> => ({
  runtime: { ...RUNTIME, env: {}, ...more },
});
const OFFICIAL_IMAGE = inContainer({ env: { ZOO_CONF_DIR: '/conf' } });
const OWN_ENSEMBLE = inContainer({ ensemble: 'zk' });

describe('the check "log"', () => {
  it('passes after a rolling restart', () => {
    expect(checkLog(factsWith({ log: analyze('healthy.rolling-restart-1') })).status).toBe('pass');
  });

  it('does not pass without a log, or for a server that is down', () => {
    expect(checkLog(factsWith({ log: undefined })).status).toBe('unknown');
    expect(checkLog(factsWith(DOWN)).status).toBe('unknown');
  });

  it.each([
    ['the official image', OFFICIAL_IMAGE, /ZOO_MAX_CLIENT_CNXNS=6$/],
    ['an ensemble of zkd', OWN_ENSEMBLE, /^zkd cluster up zk --set maxClientCnxns=6$/],
    ['another server', inContainer({}), /maxClientCnxns=6 in zoo\.cfg$/],
  ])('warns of a rejected client, with a fix for %s', (_, server, fix) => {
    const { status, message, cures } = checkLog(factsWith({ ...server, log: analyze('connection-limit') }));
    expect(status).toBe('warn');
    expect(message).toMatch(/^a:2181: it rejected connections from 127\.0\.0\.1, .* ago\)$/);
    expect(cures.map(String)).toEqual([expect.stringMatching(fix)]);
  });

  it('adds --yes to the fix for a single server, because it causes a short outage', () => {
    const facts = factsWith({ ...OWN_ENSEMBLE, log: analyze('request-too-large') }, { voters: 1 });
    expect(checkLog(facts).cures.map(String)).toEqual(['zkd cluster up zk --set jute.maxbuffer=2097152 --yes']);
  });

  it('fails with the cause of an outage', () => {
    const server = { ...DOWN, ...OFFICIAL_IMAGE, log: analyze('id-not-listed') };
    const facts = factsWith(server);
    const { status, message, cures } = checkLog(facts);
    expect([status, message]).toEqual(['fail', expect.stringContaining('member 101')]);
    expect(cures.map(String)).toEqual([expect.stringContaining('ZOO_MY_ID')]);
    expect(explainOutage(server, facts)?.cause).toContain('member 101');
  });

  it('suggests the fixes of cluster status for an ensemble that zkd manages', () => {
    const facts = factsWith({ ...DOWN, ...OWN_ENSEMBLE, log: analyze('log-damaged') }, { statusFixes: ['Rebuild it'] });
    expect(checkLog(facts).cures).toEqual(['Rebuild it']);
  });
});

describe('a saved log', () => {
  it.each([
    ['healthy.rolling-restart-1', 'pass'],
    ['client-ahead', 'warn'],
    ['unresolved-name', 'fail'],
  ])('like %s has the status %s', (name, status) => {
    expect(checkSavedLog(analyze(name)).status).toBe(status);
  });

  const atLevelWarn = (name: string) => readSample(name).filter(({ line }) => !line.includes(' - INFO '));

  it.each(['unresolved-name', 'epoch-ahead'])('at level WARN shows the fault of %s', (name) => {
    expect(checkSavedLog(analyzeLog(atLevelWarn(name))).status).toBe('warn');
  });

  it('at level WARN only warns of a fault before the last start', () => {
    const lines = [...atLevelWarn('invalid-config'), { line: 'Using config: /conf/zoo.cfg' }];
    expect(checkSavedLog(analyzeLog(lines))).toMatchObject({
      status: 'warn',
      message: expect.stringMatching(/^before its last start, its configuration/) as string,
    });
  });

  it('does not pass if it does not show that the server serves', () => {
    expect(checkSavedLog(analyzeLog([{ line: 'WARN - maxCnxns is not configured' }])).status).toBe('unknown');
  });

  it('never quotes a password that a client has sent as the scheme', () => {
    const lines = readSample('authentication.scheme').map(({ line }) => ({
      line: line.replace('digets', 'bob:hunter2'),
    }));
    expect(checkSavedLog(analyzeLog(lines)).message).toContain('scheme "bob" failed');
  });

  it('does not pass if it ends in an election', () => {
    expect(checkSavedLog(analyzeLog([{ line: 'INFO - LOOKING' }])).status).toBe('warn');
  });
});
