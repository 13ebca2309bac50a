import { describe, expect, it } from 'vitest';
import {
  evaluateCreate,
  evaluateDelete,
  evaluateSet,
  sequentialCandidates,
} from '../../../src/zookeeper/session/lost-replies.js';
import type { Stat } from '../../../src/zookeeper/index.js';

const stat = (changes: Partial<Stat> = {}): Stat => ({
  czxid: '0x20',
  mzxid: '0x20',
  pzxid: '0x20',
  ctime: '1970-01-01T00:00:00.000Z',
  mtime: '1970-01-01T00:00:00.000Z',
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: null,
  kind: 'persistent',
  ttlMs: null,
  dataLength: 1,
  numChildren: 0,
  ...changes,
});
const seen = (data: string | null, changes: Partial<Stat> = {}) => ({
  stat: stat(changes),
  data: data === null ? null : Buffer.from(data),
});

describe('a conditional set whose reply was lost', () => {
  const request = { version: 3, data: Buffer.from('x') };
  it.each([
    ['applied', seen('x', { version: 4 })],
    ['not-applied', seen('a', { version: 3 })],
    ['not-applied', seen('x', { version: 3 })],
    ['not-applied', seen('y', { version: 4 })],
    ['unknown', seen('x', { version: 5 })],
    ['unknown', seen('x', { version: 0 })],
    ['unknown', seen(null, { version: 4 })],
    ['unknown', null],
  ] as const)('is %s', (outcome, current) => expect(evaluateSet(request, current)).toBe(outcome));
});

describe('a conditional delete whose reply was lost', () => {
  const request = { version: 3, knownZxid: 0x10n };
  it.each([
    ['unknown', null],
    ['not-applied', stat({ version: 3 })],
    ['not-applied', stat({ version: 4, czxid: '0x10' })],
    ['unknown', stat({ version: 4, czxid: '0x11' })],
  ] as const)('is %s', (outcome, current) => expect(evaluateDelete(request, current)).toBe(outcome));
});

describe('a create whose reply was lost', () => {
  const request = { isEphemeral: false, data: Buffer.from('x'), hasAcl: false, sessionId: '0xa', knownZxid: 0x10n };
  it.each([
    ['not-applied', null],
    ['applied', seen('x')],
    ['not-applied', seen('y')],
    ['not-applied', seen('x', { czxid: '0x10' })],
    ['unknown', seen('x', { version: 1 })],
    ['not-applied', seen('x', { ephemeralOwner: '0xa' })],
    ['not-applied', seen(null)],
    ['unknown', seen(null, { aversion: 1 })],
  ] as const)('is %s', (outcome, current) => expect(evaluateCreate(request, current)).toBe(outcome));

  it('is unknown if its own ACL may prevent reading it', () => {
    expect(evaluateCreate({ ...request, hasAcl: true }, seen(null))).toBe('unknown');
  });

  it.each([
    ['applied', seen('y', { ephemeralOwner: '0xa', version: 7 })],
    ['not-applied', seen('x', { ephemeralOwner: '0xb' })],
    ['not-applied', seen('x')],
    ['not-applied', seen('x', { ephemeralOwner: '0xa', czxid: '0x9' })],
  ] as const)('of an ephemeral node is %s', (outcome, current) =>
    expect(evaluateCreate({ ...request, isEphemeral: true }, current)).toBe(outcome),
  );
});

describe('sequentialCandidates', () => {
  it('are the requested name followed by ten digits, newest first', () => {
    const children = ['n-0000000001', 'n-0000000003', 'n-x', 'm-0000000009', 'n-00000000010', 'n-0000000002', 'n-'];
    expect(sequentialCandidates('n-', children)).toEqual(['n-0000000003', 'n-0000000002', 'n-0000000001']);
    expect(sequentialCandidates('', ['0000000001', 'a'])).toEqual(['0000000001']);
  });

  it('stay in creation order after the numbers have become negative', () => {
    const made = ['n-2147483646', 'n-2147483647', 'n--2147483648', 'n--2147483647'];
    expect(sequentialCandidates('n-', made)).toEqual([...made].reverse());
    expect(sequentialCandidates('n-', ['n-0000000000', 'n--000000001'])).toEqual(['n-0000000000', 'n--000000001']);
  });
});
