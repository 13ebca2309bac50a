/** Which stall explains that members have left their quorum. */
import { expect, it } from 'vitest';
import { EnsembleHistory } from '../../../../src/servers/server-log/elections/index.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';

const END = '2030-01-01T00:01:00.000Z';
const FSYNC = 'fsync-ing the write ahead log in SyncThread:3 took 55668ms';
const pause = (ms: number): string => `Detected pause in JVM or host machine (eg GC): pause of approximately ${ms} ms`;

function memberWith(messages: readonly string[], index: number) {
  const lines = messages.map((message) => ({ line: `WARN - ${message}`, time: END }));
  return { name: `zk${index + 1}`, entries: analyzeLog(lines).entries };
}

it.each([
  ['a pause that covers it', [[FSYNC, pause(55_372)]], 'jvm-pause'],
  ['a short pause', [[FSYNC, pause(2000)]], 'slow-fsync'],
  ['a pause of another member', [[FSYNC], [pause(55_372)]], 'slow-fsync'],
])('the cause of a long fsync is found beside %s', (_, logs, kind) => {
  const history = new EnsembleHistory(logs.map(memberWith));
  expect(history.findStall(Date.parse(END) - 1000)?.kind).toBe(kind);
});
