/** A contender that overlooks another one becomes a second holder, so no name that zkd respects may be dropped. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hasReason } from '../../../../src/errors.js';
import { acquire } from '../../../../src/services/recipes/hold/acquire.js';
import type { ContenderKind } from '../../../../src/services/recipes/hold/contender-kind.js';
import { FakeZooKeeper, openFakeSession } from '../../../fakes/fake-session.js';
import { curator, kazoo, kazooLease, numbered, others, zookeeper } from '../../../support/contender-names.js';

type Kind = ContenderKind['kind'];
type Outcome = 'acquires' | 'waits' | 'refuses';

// The following rules are a frozen copy of those of zkd 0.10.0. Do not update them, and do not import them.
const NUMBER = String.raw`(\d{10}|-\d{9,10})$`;
const PROTECTED = '^(?:_c_[0-9a-f-]{32,36}-)?';
/** The names that each kind refuses, unless it is among the kinds that share the recipe. */
const REFUSED: readonly (readonly [pattern: string, sharedWith: readonly Kind[]])[] = [
  [`${PROTECTED}lock-${NUMBER}`, ['mutex']],
  [`${PROTECTED}__(?:READ|WRIT)__${NUMBER}`, ['read', 'write']],
  [`${PROTECTED}latch-${NUMBER}`, ['latch']],
  [`${PROTECTED}lease-${NUMBER}`, ['semaphore']],
  [`^[0-9a-f]{32}__r?lock__${NUMBER}`, []],
  [`^x-(?:-?[0-9]+|[0-9a-f]{16})-${NUMBER}`, []],
  [`^-?[0-9]+-.+-n_${NUMBER}`, []],
  [`^(?:n_|(?:json\\.)?info_|leader_election-|V_|sh|ex)${NUMBER}`, []],
  [`^LOCK-(?:SHARED|SEMI_SHARED|EXCLUSIVE|EXCL_WRITE)-${NUMBER}`, []],
  ['^[0-9a-f]{32}$', []],
];
const AWAITED: Readonly<Record<Kind, string>> = {
  mutex: `lock-${NUMBER}`,
  read: `__WRIT__${NUMBER}`,
  write: `__(?:READ|WRIT)__${NUMBER}`,
  latch: `latch-${NUMBER}`,
  semaphore: `lease-${NUMBER}`,
};

function releasedOutcomeOf(kind: Kind, name: string, isInLeases: boolean): Outcome {
  const matches = (pattern: string): boolean => new RegExp(pattern).test(name);
  const isSemaphore = kind === 'semaphore';
  if (isInLeases && !isSemaphore) return matches(`-lease-${NUMBER}`) ? 'refuses' : 'acquires';
  const isRefused = REFUSED.some(([pattern, sharedWith]) => matches(pattern) && !sharedWith.includes(kind));
  if (isRefused && !isInLeases) return 'refuses';
  if (isSemaphore && !isInLeases) return 'acquires';
  return matches(AWAITED[kind]) ? 'waits' : 'acquires';
}

async function outcomeOf(kind: Kind, name: string, isInLeases: boolean): Promise<Outcome> {
  const server = new FakeZooKeeper();
  const session = await openFakeSession(server);
  const parent = isInLeases ? '/job/leases' : '/job';
  server.put(`${parent}/${name}`);
  // Advance the counter, so that the new contender comes after the given one.
  for (let count = 0; count < 3; count += 1) {
    const node = await session.create(`${parent}/earlier-`, Buffer.alloc(0), { mode: 'ephemeral-sequential' });
    await session.delete(node);
  }
  try {
    await acquire(session, {
      path: '/job',
      contender: kind === 'semaphore' ? { kind, permits: 1 } : { kind },
      data: Buffer.alloc(0),
      waitMs: 0,
      signal: new AbortController().signal,
      onWait: () => undefined,
    });
    return 'acquires';
  } catch (error) {
    if (hasReason(error, 'held')) return 'waits';
    if (hasReason(error, 'other-recipe')) return 'refuses';
    throw error;
  } finally {
    await session.close();
  }
}

const WRITERS = [curator, kazoo, zookeeper, others].flatMap((program) => Object.values(program));
const MARKERS = ['lock-', '__READ__', '__WRIT__', 'latch-', 'lease-', '__lock__', '__rlock__', 'n_', 'info_', 'ex'];
const HEX = kazooLease('0');

const anyNumber = fc.constantFrom(0, 1, -1, -(2 ** 31));
const anyPrefix = fc.oneof(
  fc.constantFrom('', 'b', 'my-', 'my_', HEX, `${HEX}-`, `_c_${HEX}-`, '7c1e42aa-90b3-4d55-8f06-2b6e1d9a3c74-'),
  fc.stringMatching(/^[\w.-]{1,12}$/),
);
const clientName = fc.tuple(fc.constantFrom(...WRITERS), anyNumber).map(([write, number]) => write(number));
const composedName = fc
  .tuple(anyPrefix, fc.constantFrom(...MARKERS), anyNumber)
  .map(([prefix, marker, number]) => `${prefix}${marker}${numbered(number)}`);
const anyName = fc.oneof(clientName, composedName, composedName, fc.stringMatching(/^[0-9a-f]{32}$/));

describe.each<Kind>(['mutex', 'read', 'write', 'semaphore', 'latch'])('a contender of the kind %s', (kind) => {
  it('waits for or refuses each name as zkd 0.10.0 does', async () => {
    const property = fc.property(anyName, fc.boolean(), async (name, isInLeases) => {
      const released = releasedOutcomeOf(kind, name, isInLeases);
      expect(await outcomeOf(kind, name, isInLeases)).toBe(released);
    });
    const examples = [...WRITERS.map((write) => write(0)), HEX].map((name): [string, boolean] => [name, false]);
    await fc.assert(property, { numRuns: 1000, examples });
  });
});
