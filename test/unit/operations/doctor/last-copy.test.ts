/** What the conclusion takes from the logs when one server may have the last copy of the data. */
import { expect, it } from 'vitest';
import { createReport } from '../../../../src/operations/doctor/index.js';
import type { ServerFacts } from '../../../../src/operations/doctor/server-facts.js';
import { Unavailable } from '../../../../src/servers/access/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import { DOWN, factsWith, HEALTHY, inside } from '../../../support/doctor-facts.js';

const lineOf = (level: string, message: string): string =>
  `2030-01-01 00:00:00,000 [myid:1] - ${level}  [main:QuorumPeer@1] - ${message}`;

const listSteps = (servers: ServerFacts[]): string =>
  createReport(factsWith({}, { servers })).conclusion.nextSteps.join('\n');

it('names the serving member that has started empty while a host is unreachable', () => {
  const log = analyzeLog(
    [
      {
        time: '2030-01-01T00:00:00Z',
        line: lineOf('INFO', 'currentEpoch not found! Creating with a reasonable default of 0.'),
      },
    ],
    {
      state: 'serving',
    },
  );
  const process = new Unavailable('no route', { machine: { kind: 'host', name: 'c' } });
  const steps = listSteps([
    HEALTHY,
    { ...HEALTHY, name: 'b:2181', runtime: undefined, log },
    { ...DOWN, name: 'c:2181', unavailable: { process } },
  ]);
  expect(steps).toMatch(/\(b:2181 started empty 1 s ago\).*keep it from starting.*\nIf it is lost for good/);
});

it('protects the only server of the target if it cannot connect to its peers', () => {
  const lines = [2, 3].flatMap((id) => [
    lineOf('WARN', `Cannot open channel to ${id} at election address /10.0.0.${id}:3888`),
    'java.net.SocketTimeoutException: Connect timed out',
  ]);
  const log = analyzeLog(
    lines.map((line) => ({ line })),
    { state: 'not-serving' },
  );
  expect(listSteps([{ ...DOWN, ...inside({}), isLooking: true, log }])).toMatch(
    /^Save the files.*\nDo not start empty.*\nCheck that the other members/,
  );
});
