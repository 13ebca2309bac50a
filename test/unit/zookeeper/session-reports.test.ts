import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseConnections, parseDump, parseWatches } from '../../../src/zookeeper/session-reports.js';
import { FOLLOWER, LEADER, SESSION } from '../../support/session-responses.js';

const EXPIRY = Date.parse('2026-12-17T06:03:39Z');

it.each(['CST', 'CEST', 'IST', 'GMT+05:45'])(
  'the time zone %s of the server does not shift the expiry of a session',
  (zone) => {
    const now = Date.parse('2026-12-17T06:03:20Z');
    // 14:03:31 in China, 07:03:31 or 08:03:31 in Europe, 11:33:31 in India, 11:48:31 in Nepal.
    const clock = { CST: '14:03:31', CEST: '08:03:31', IST: '11:33:31', 'GMT+05:45': '11:48:31' }[zone] ?? '';
    const dump = `Session Sets (1)/(1):\n1 expire at Thu Dec 17 ${clock} ${zone} 2026:\n\t0x1\nephemeral nodes dump:\n`;
    expect(parseDump(dump, now).expiries).toEqual(new Map([['0x1', Date.parse('2026-12-17T06:03:31Z')]]));
  },
);

describe('the response to cons', () => {
  it('is parsed with address and times, and omits connections without a session', () => {
    expect(parseConnections(FOLLOWER.cons)).toMatchObject([
      {
        session: SESSION,
        address: '172.18.0.5:48842',
        timeoutMs: 30_000,
        establishedAtMs: 1_797_487_377_923,
        lastOperation: 'PING',
      },
    ]);
    expect(parseConnections(LEADER.cons)).toEqual([]);
  });

  it.each([
    ['/0:0:0:0:0:0:0:1:5000', '[0:0:0:0:0:0:0:1]:5000'],
    ['/[0:0:0:0:0:0:0:1]:5000', '[0:0:0:0:0:0:0:1]:5000'],
    ['/10.0.0.1:5000', '10.0.0.1:5000'],
    ['job.example.com/10.0.0.1:5000', '10.0.0.1:5000'],
  ])('is parsed with addresses as Java prints them: %s', (printed, address) => {
    expect(parseConnections(` ${printed}[1](queued=0,recved=1,sent=1,sid=0x1,lop=NA,est=1,to=4000)`)).toMatchObject([
      { address, lastOperation: null },
    ]);
  });

  it('keeps session ids exact that do not fit into a number', () => {
    const [found] = parseConnections(' /10.0.0.1:1[1](queued=0,sid=0xFFFFFFFFFFFFFFF1,lop=GETD)');
    expect(found).toEqual({
      session: '0xfffffffffffffff1',
      address: '10.0.0.1:1',
      timeoutMs: null,
      establishedAtMs: null,
      queued: 0,
      lastOperation: 'GETD',
    });
  });
});

describe('the response to dump', () => {
  it('has the timeout on a follower, and the expiry on the leader', () => {
    expect(parseDump(FOLLOWER.dump)).toMatchObject({ timeouts: new Map([[SESSION, 30_000]]), expiries: new Map() });
    expect(parseDump(LEADER.dump)).toMatchObject({
      timeouts: new Map([[SESSION, null]]),
      expiries: new Map([[SESSION, EXPIRY]]),
    });
  });

  it.each([FOLLOWER, LEADER])('has the ephemeral nodes on every server', ({ dump }) => {
    expect(parseDump(dump).ephemerals).toEqual(new Map([[SESSION, ['/app-2', '/app-1']]]));
  });

  it('has both the timeout and the expiry if local sessions are enabled', () => {
    const local = LEADER.dump.replace('Session Sets', 'Local Session Sets').split('ephemeral nodes')[0] ?? '';
    const { timeouts, expiries } = parseDump(`${local}Global Sessions(1):\n0x2\t4000ms\nephemeral nodes dump:\n`);
    expect(timeouts).toEqual(
      new Map([
        [SESSION, null],
        ['0x2', 4000],
      ]),
    );
    expect(expiries).toEqual(new Map([[SESSION, EXPIRY]]));
  });

  it('does not mistake any znode name for a heading or a session', () => {
    const paths = [
      '/0x5:',
      '/ephemeral nodes dump:',
      '/Connections dump:',
      '/1 expire at Thu Dec 17 06:03:39 GMT 2026:',
      '/a b\u00e4',
    ];
    const text = LEADER.dump.replace('\t/app-2\n\t/app-1', paths.map((path) => `\t${path}`).join('\n'));
    expect(parseDump(text).ephemerals).toEqual(new Map([[SESSION, paths]]));
    expect([...parseDump(text).timeouts.keys()]).toEqual([SESSION]);
  });
});

describe('the response to wchc', () => {
  it('lists the watched paths by session', () => {
    expect(parseWatches(FOLLOWER.wchc)).toEqual(new Map([[SESSION, ['/app-1']]]));
    expect(parseWatches(LEADER.wchc)).toEqual(new Map());
    expect(parseWatches('0x1\n\t/a\n\t/0x2\n0x3\n\t/b\n')).toEqual(
      new Map([
        ['0x1', ['/a', '/0x2']],
        ['0x3', ['/b']],
      ]),
    );
  });
});

it('any text is read without a failure', async () => {
  const words = fc.constantFrom(
    '0x1',
    ':',
    '\n',
    '\t',
    '/a',
    ' expire at ',
    '1',
    '[1](',
    ')',
    'sid=0x1',
    ',',
    'Global Sessions',
    'ephemeral nodes dump:',
  );
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.string(),
        fc.array(words).map((parts) => parts.join('')),
      ),
      (text) => {
        for (const parse of [parseConnections, parseDump, parseWatches]) parse(text);
      },
    ),
  );
});

// The samples follow Keeper's source; no build of it is available to the tests.
describe("ClickHouse Keeper's responses", () => {
  it('cons has no brackets, and pads session ids', () => {
    const cons = ` [::1]:4100(recved=7,sent=7,sid=0x000000000000002a,lop=List,est=1,to=30000,llat=2)\n 10.0.0.2:9(recved=0,sent=0)\n`;
    expect(parseConnections(cons)).toMatchObject([
      { session: '0x2a', address: '[::1]:4100', received: 7, lastLatencyMs: 2, timeoutMs: 30_000 },
    ]);
  });

  it('dump lists the sessions, and then their ephemeral znodes without a colon', () => {
    const dump = `Sessions dump (2):\n0x000000000000002a\n0x000000000000002b\nSessions with Ephemerals (1):\n0x000000000000002a\n\t/clickhouse/active\n`;
    const { timeouts, ephemerals } = parseDump(dump);
    expect([...timeouts.keys()]).toEqual(['0x2a', '0x2b']);
    expect(ephemerals).toEqual(new Map([['0x2a', ['/clickhouse/active']]]));
  });

  it('wchc pads session ids', () => {
    expect(parseWatches('0x000000000000002a\n\t/a\n')).toEqual(new Map([['0x2a', ['/a']]]));
  });
});
