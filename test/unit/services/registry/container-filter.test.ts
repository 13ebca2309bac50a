import { describe, expect, it } from 'vitest';
import type { ContainerSummary } from '../../../../src/engine/index.js';
import { findFilterMismatch, parseFilterTerm } from '../../../../src/services/registry/index.js';

const CONTAINER = {
  name: 'shop-web-1',
  state: 'running',
  labels: { team: 'a=b', empty: '' },
  networks: [{ name: 'front', id: 'fe0123456789abcdef', address: '10.0.0.2' }],
} as unknown as ContainerSummary;

describe('a filter', () => {
  it.each([
    ['label=team', true],
    ['label=team=a=b', true],
    ['label=team=a', false],
    ['label=empty=', true],
    ['label=constructor', false],
    ['label=team label=other', false],
    ['network=front network=back', true],
    ['network=fron', false],
    ['network=fe0123456789', true],
    ['name=web name=db', true],
    ['name=^/shop-web-1$', true],
    ['name=^web', false],
    ['name=web network=back', false],
    ['future=shop', false],
  ])('%s matches: %s', (terms, isMatch) => {
    expect(findFilterMismatch(CONTAINER, terms.split(' ')) === undefined).toBe(isMatch);
  });

  it('still matches a container of containers run that has lost its network', () => {
    const lost = { ...CONTAINER, networks: [], labels: { 'zkd.run': '{}', 'zkd.network': 'front' } };
    expect(findFilterMismatch(lost, ['network=front'])).toBeUndefined();
  });

  it.each(['status=running', 'label', 'label=', 'label==a', 'network=', 'name=(', ''])('rejects "%s"', (term) => {
    expect(() => parseFilterTerm(term)).toThrow(expect.objectContaining({ code: 'usage' }));
  });

  it.each(['[[:upper:]]', 'web\\z', 'web-(?!one)', '(?i)web', '\\pL'])(
    'rejects %s, which docker reads differently',
    (name) => {
      expect(() => parseFilterTerm(`name=${name}`)).toThrow('without');
    },
  );
});
