import { describe, expect, it } from 'vitest';
import { findViolations } from '../../support/run/style-rules.js';

const linesOf = (code: string, file = 'src/a.ts') => findViolations(file, code).map(({ line }) => line);

describe('the style check', () => {
  it.each([
    'const [a, b] = [1, 2];',
    'let [a, b] = [1, 2] as const;',
    '[a, b] = [b, a];',
    'if (test((last = error))) stop();',
    'const next = () => (count += 1);',
    'const PATIENCE_MS = 1;',
    'function listCures() {}',
    'class A { #isLiving = true; }',
    'interface A { verdict: string }',
    'const wanted = 1;',
    `// ${'a '.repeat(60)}`,
  ])('rejects %s', (code) => {
    expect(linesOf(`\n${code}`)).toEqual([2]);
  });

  it.each([
    'const [a, b] = await Promise.all([one, two]);',
    'const [first] = [...set];',
    'for (let index = 0; ; index += 1) count += 1;',
    'const isSecure = foreground && history;',
    'const { cures } = { cures: [], wanted: 1 };',
    "const text = 'patience';",
  ])('accepts %s', (code) => {
    expect(linesOf(code)).toEqual([]);
  });

  it.each([
    '`Pass --volume ${file}`',
    '`--volume NAME:${folder}`',
    '`Pass --set=${setting}`',
    '`--${side}cluster ${name}`',
    '`--${flag} ${value}`',
    '`--app ${asShellWord(name)}`',
    '`--name "${name}"`',
    '`Run "zkd znode rm ${path}"`',
    '`docker logs ${name}`',
    '`ssh ${login} docker version`',
    'advice`Run ${cmd`zkd cluster up`} with --network ${name}`',
  ])('rejects the value that bypasses cmd in %s', (code) => {
    expect(linesOf(code)).toEqual([1]);
    expect(linesOf(code, 'test/a.test.ts')).toEqual([]);
  });

  it.each([
    'cmd`docker logs ${name} --tail ${count}`',
    'advice`Pass ${cmd`--volume ${file}`}`',
    '`${String(cmd`--bind ${address}`)} cannot be used with --swarm`',
    'run([`--context=${name}`])',
    '`--${side}via cannot be used with ${flag}`',
    '`zkd cannot read ${file}`',
    '`ssh exited with code ${status}`',
    '`"docker compose down" cannot remove ${network}`',
  ])('accepts the text %s', (code) => {
    expect(linesOf(code)).toEqual([]);
  });

  it('lets a test record a value in a callback', () => {
    expect(linesOf('listen((value) => (seen = value));', 'test/a.test.ts')).toEqual([]);
  });
});
