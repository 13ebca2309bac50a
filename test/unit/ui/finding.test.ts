/** The order, the filter and the search of the web UI. */
import { describe, expect, it } from 'vitest';
import { sortNaturally } from '../../../src/ui/natural-order.js';
import { filterRows, sortRows } from '../../../src/ui/page/table-rows.js';
import { parseNameSearch, toPattern } from '../../../src/ui/search-text.js';

describe('the natural order', () => {
  it.each([
    [['0', '1', '2', '10', '100']],
    [['a', 'B', 'c']],
    [['007', '7', '08']],
    [['shard1', 'shard2_0', 'shard2_10', 'shard10']],
    [['9007199254740992', '9007199254740993', '10000000000000000000']],
  ])('is %j', (names) => {
    expect(sortNaturally(names.toReversed())).toEqual(names);
  });
});

describe('the rows of a table', () => {
  it('are sorted by value, with unknown values last in both directions', () => {
    const rows = [0.5, null, 10, 0.25];
    expect(sortRows(rows, (row) => row, false)).toEqual([0.25, 0.5, 10, null]);
    expect(sortRows(rows, (row) => row, true)).toEqual([10, 0.5, 0.25, null]);
  });

  it('match a filter if each of its words is in one of their cells', () => {
    const rows = [
      ['Web', 1],
      ['web', 2],
      ['db', 2],
      [null, 2],
    ];
    expect(filterRows(rows, ' 2 WEB', (row) => row)).toEqual([['web', 2]]);
    expect(filterRows(rows, 'null', (row) => row)).toEqual([]);
  });
});

describe('a search', () => {
  it.each([
    ['BROKERS/ids', '/kafka/brokers/ids', true],
    ['brokers/ids/', '/kafka/brokers/ids', true],
    ['kers/i', '/kafka/brokers/ids', true],
    ['brokers/ids', '/kafka/brokers/ids/1', false],
    ['brokers/ids', '/kafka/ids', false],
    ['a.c', '/abc', false],
    ['-STRAßE (ü)', '/-straße (Ü)', true],
    ['dubbo://10.', '/providers/dubbo%3A%2F%2F10.0.0.7', true],
    ['dubbo://', '/providers/dubbo%3A%2F%2F10.0.0.7', true],
    ['dubbo%3a%2f', '/providers/dubbo%3A%2F%2F10.0.0.7', true],
  ])('for %j in %j has the result %j', (text, path, expected) => {
    expect(parseNameSearch(text).matchesPath(path)).toBe(expected);
  });

  it('has no pattern that looks like a flag', () => {
    expect(toPattern('--1')).not.toMatch(/^-/);
  });
});
