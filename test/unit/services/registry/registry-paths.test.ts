import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeName, encodeName, instancePath } from '../../../../src/services/registry/records/registry-paths.js';
import { checkPath } from '../../../../src/zookeeper/index.js';

it.each([
  ['web', 'web'],
  ['Web shop (ü, 日本)', 'Web shop (ü, 日本)'],
  ['10.0.0.1:8080', '10.0.0.1:8080'],
  ['a/b', 'a%2Fb'],
  ['100%', '100%25'],
  ['..', '%2E%2E'],
  ['line\nbreak', 'line%0Abreak'],
])('the name %j is encoded as the znode %j', (name, node) => {
  expect(encodeName(name)).toBe(node);
  expect(decodeName(node)).toBe(name);
});

it('any name is encoded as a valid znode name, and decoded again', async () => {
  await fc.assert(
    fc.property(fc.string({ minLength: 1, unit: 'grapheme' }), (name) => {
      checkPath(instancePath('/docker', name, name));
      expect(decodeName(encodeName(name))).toBe(name);
    }),
  );
});

it('a znode name that is not validly encoded is returned unchanged', () => {
  expect(decodeName('50%')).toBe('50%');
});

it('an empty name is rejected', () => {
  expect(() => encodeName('')).toThrow('The name of a service or an instance cannot be empty');
});
