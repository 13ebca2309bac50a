import { describe, expect, it } from 'vitest';
import { classify, type Classification } from '../../../../src/servers/server-log/catalog/classify.js';
import { groupServerMessages } from '../../../../src/servers/server-log/catalog/groups.js';
import { analyzeLog } from '../../../../src/servers/server-log/index.js';
import { EXCEPTION_ROWS, MESSAGE_ROWS } from '../../../../src/servers/server-log/catalog/tables.js';
import { splitEntries } from '../../../../src/servers/server-log/entries.js';
import { expectedKind, listAlarms, listSamples, readSample, withTimes } from '../../../support/logs/samples.js';

const classifyMessage = (message: string, ...exceptions: string[]): Classification | undefined =>
  classify({ message, logger: '', exceptions });
const fillIn = (template: string): string => template.replaceAll(/\{\}|\{exception\}/g, '7');

describe('the log that a real server wrote', () => {
  it.each(listSamples().filter((name) => expectedKind(name) === undefined))(
    'has only harmless and transient messages if the server is healthy: %s',
    (name) => {
      expect(listAlarms(readSample(name))).toEqual([]);
    },
  );

  it('has no unknown warning or error, whatever the fault', () => {
    const entries = listSamples().flatMap((name) => splitEntries(readSample(name)));
    const unknown = entries.filter((entry) => /WARN|ERROR/.test(entry.level) && !classify(entry));
    expect(unknown.map(({ text }) => text)).toEqual([]);
  });

  it.each([
    ['myid-missing', 'myid-missing'],
    ['port-in-use.admin', 'port-in-use'],
    ['address-not-local', 'address-not-local'],
    ['disk-full', 'disk-full'],
    ['quota', 'quota'],
    ['connection-limit', 'connection-limit'],
    ['request-too-large', 'request-too-large'],
    ['digest-mismatch', 'digest-mismatch'],
    ['java-classes.version', 'java-classes'],
    ['permissions.script', 'permissions'],
  ])('shows the cause in a single entry: %s', (name, family) => {
    const found = splitEntries(readSample(name)).map(classify);
    expect(found).toContainEqual(expect.objectContaining({ family, nature: 'cause' }));
  });
});

it.each([
  ['Committing zxid 0x100000002 from /172.21.0.3:41234 not first!', 'transaction-order'],
  ['zookeeper.ssl.keyStore.location not specified for X509KeyManager', 'key-store'],
  ['******* GOODBYE sid:2 /172.21.0.3:41234 ********', 'follower-lost'],
])('the message "%s" of ZooKeeper 3.10 is in the family %s', (message, family) => {
  expect(classifyMessage(message)?.family).toBe(family);
});

it('a fault that a server logs in several messages is one group', () => {
  const lines = [
    '2026-01-01 00:00:00,000 [myid:] - ERROR [main:o.a.z.s.NIOServerCnxnFactory$1@92] - Thread Thread[main,5,main] died',
    'java.lang.OutOfMemoryError: Java heap space',
    '# -XX:OnOutOfMemoryError="kill -9 %p"',
    'Terminating due to java.lang.OutOfMemoryError: Java heap space',
  ];
  const groups = groupServerMessages(analyzeLog(withTimes(lines.join('\n')), { state: 'stopped' }));
  expect(groups.filter(({ nature }) => nature === 'cause')).toHaveLength(1);
});

describe('a message', () => {
  it('about a probe that ZooKeeper 3.4 received during its startup is transient', () => {
    const exceptions = [
      'java.lang.NullPointerException: Cannot invoke "org.apache.zookeeper.server.ZKDatabase.removeCnxn(org.apache.zookeeper.server.ServerCnxn)" because "this.zkDb" is null',
    ];
    expect(classify({ message: 'Error closing a command socket ', logger: '', exceptions })?.nature).toBe('transient');
  });

  it.each([
    ['java.io.EOFException: null', 'transient'],
    ['EndOfStreamException: Unable to read additional data from client', 'harmless'],
    ['java.lang.InterruptedException', 'transient'],
    ['java.lang.InterruptedException: Timeout while waiting for epoch from quorum', 'symptom'],
    ['java.io.IOException: No space left on device', 'cause'],
    ['java.lang.NullPointerException: null', undefined],
  ])('gets its nature from the root exception: %s', (root, nature) => {
    expect(classifyMessage('Unexpected exception', 'java.io.EOFException: outer', root)?.nature).toBe(nature);
  });

  it('is never harmless or transient with an exception that the catalog does not foresee', () => {
    const templates = MESSAGE_ROWS.flatMap(({ messages }) => messages);
    const natureOf = (template: string): string =>
      classifyMessage(fillIn(template), 'a.StrangeException')?.nature ?? '';
    expect(templates.filter((template) => /harmless|transient/.test(natureOf(template)))).toEqual([]);
  });

  it.each([
    [' due to java.io.IOException: ZooKeeperServer not running', 'transient'],
    [': Connection reset by peer', 'harmless'],
    [': Len error 1195725856', 'harmless'],
    [': Len error 2000000', 'cause'],
    [': something new', 'symptom'],
  ])('of an older version gets its nature from the exception in its text:%s', (end, nature) => {
    expect(classifyMessage(`Exception causing close of session 0x0${end}`)?.nature).toBe(nature);
  });

  it('needs its logger if several classes write it, and its exception is missing', () => {
    const entry = { message: 'Unexpected exception', exceptions: [] };
    expect(classify({ ...entry, logger: 'o.a.z.s.NIOServerCnxn' })?.nature).toBe('harmless');
    expect(classify({ ...entry, logger: 'o.a.z.s.q.QuorumPeer' })).toBeUndefined();
  });

  it('is not mistaken for a shorter one with the same start', () => {
    expect(classifyMessage('Unexpected exception in a new place', 'java.io.EOFException')).toBeUndefined();
  });

  it('does not match text that a client has injected', () => {
    expect(classifyMessage('New message about /a/Too busy to snap, skipping')).toBeUndefined();
    expect(classifyMessage('New message about /a is not ACKEPOCH')).toBeUndefined();
    const path = '/java.lang.OutOfMemoryError: x';
    const message = `Ignoring NoNodeException for path ${path} while removing ephemeral for dead session 0x1`;
    expect(classifyMessage(message)?.nature).toBe('harmless');
  });

  it('that is unknown is explained by a deciding exception', () => {
    expect(classifyMessage('New message', 'java.net.UnknownHostException: zk-2')).toMatchObject({
      nature: 'cause',
      template: 'UnknownHostException',
    });
  });

  it('has a template that tells the exceptions in its text apart', () => {
    const message = 'Code: 568. DB::Exception: Our server id 4 not found in raft_configuration section. (RAFT_ERROR)';
    expect(classifyMessage(message)).toMatchObject({
      family: 'myid',
      template: 'Code: {}. Our server id {} not found in raft_configuration section',
    });
  });
});

describe('the catalog', () => {
  it('has complete texts for the patterns, although it captures no values', () => {
    const texts = [...MESSAGE_ROWS, ...EXCEPTION_ROWS].flatMap(({ explanation, fix = '' }) => [
      explanation,
      String(fix),
    ]);
    expect(texts.filter((text) => /undefined|NaN/.test(text))).toEqual([]);
  });

  it('has no row that another one hides', () => {
    const hidden = MESSAGE_ROWS.filter(({ exceptions, logger }) => !exceptions && !logger).flatMap((row) =>
      row.messages.filter((template) => {
        // A row for all other exceptions shares its messages with the rows for particular ones.
        const exceptions = row.nature === 'symptom' || row.nature === 'cause' ? ['a.StrangeException'] : [];
        return classifyMessage(fillIn(template), ...exceptions)?.explanation !== row.explanation;
      }),
    );
    expect(hidden).toEqual([]);
  });

  it('has no exception that another one hides', () => {
    const hidden = EXCEPTION_ROWS.flatMap(({ exceptions, explanation }) =>
      exceptions.filter((template) => classifyMessage('', fillIn(template))?.explanation !== explanation),
    );
    expect(hidden).toEqual([]);
  });
});
