import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseSpecFile, readSpecFile } from '../../../../src/cluster/model/spec-file.js';
import { fileKeyOf, SETTING_KEYS } from '../../../../src/cluster/model/settings.js';
import { ZkdError } from '../../../../src/errors.js';
import { failureOf } from '../../../support/failure-of.js';

const problemsOf = async (text: string): Promise<readonly string[]> => {
  const failure = await failureOf(parseSpecFile(text, 'zkd.yaml'));
  expect(failure.code).toBe('usage');
  const { problems } = failure.details;
  for (const problem of problems as string[]) expect(failure.message).toContain(problem);
  return problems as string[];
};

describe('a valid file', () => {
  it('yields all its settings', async () => {
    const text = `name: dev
size: 5
observers: 1
image: zookeeper:3.8
clientPort: 12181
bind: 0.0.0.0
network: shared
heap: 512m
memory: 1g
cpus: 1.5
tickTime: 500ms
set:
  maxSessionTimeout: 60000
  snapCount: "1000"
  fsync.warningthresholdms: 20
restart: "no"
growable: true
ephemeral: false
`;
    expect(await parseSpecFile(text, 'zkd.yaml')).toEqual({
      name: 'dev',
      settings: {
        size: 5,
        observers: 1,
        image: 'zookeeper:3.8',
        clientPort: 12_181,
        bind: '0.0.0.0',
        network: 'shared',
        heapBytes: 512 * 1024 ** 2,
        memoryBytes: 1024 ** 3,
        cpus: 1.5,
        tickTimeMs: 500,
        set: { maxSessionTimeout: '60000', snapCount: '1000', 'fsync.warningthresholdms': '20' },
        restart: 'no',
        growable: true,
        ephemeral: false,
      },
    });
  });

  it('sets only the keys that it contains', async () => {
    expect(await parseSpecFile('size: 3', 'f')).toEqual({ settings: { size: 3 } });
    expect(await parseSpecFile('{}', 'f')).toEqual({ settings: {} });
  });

  it('keeps the original text of values that YAML would convert', async () => {
    expect(await parseSpecFile('name: 007\nimage: 3.10\ncpus: 1.50\ngrowable: True\n', 'f')).toEqual({
      name: '007',
      settings: { image: '3.10', cpus: 1.5, growable: true },
    });
    const set = `set: {w: 1.10, x: 0x10, y: 1e3, z: True, q: "a\\tb", o: 010, 1.20: &n 1_0.0, same: *n, text: 'it''s'}`;
    expect((await parseSpecFile(set, 'f')).settings.set).toEqual({
      w: '1.10',
      x: '0x10',
      y: '1e3',
      z: 'True',
      q: 'a\tb',
      o: '010',
      '1.20': '1_0.0',
      same: '1_0.0',
      text: "it's",
    });
  });

  it('accepts yes and off as booleans, and anchors in x- fields', async () => {
    const text = 'x-common: &common\n  snapCount: 5000\ngrowable: yes\nephemeral: Off\nset: *common\n';
    expect(await parseSpecFile(text, 'f')).toEqual({
      settings: { growable: true, ephemeral: false, set: { snapCount: '5000' } },
    });
  });

  it('is read from a stream for -', async () => {
    expect(await readSpecFile('-', Readable.from([Buffer.from('si'), Buffer.from('ze: 1')]))).toEqual({
      settings: { size: 1 },
    });
  });
});

describe('an invalid file', () => {
  it.each(['', '\n', '# size: 3\n', '---\n'])('is reported if it has no settings: %j', async (text) => {
    expect(await problemsOf(text)).toEqual([expect.stringContaining('the file has no settings')]);
  });

  it('is reported if it has variables outside x- fields', async () => {
    expect(await problemsOf('image: ${IMAGE}\n')).toEqual([expect.stringContaining('${IMAGE} is not expanded')]);
    expect(await parseSpecFile('x-common: {image: "${IMAGE}"}\nsize: 1\n', 'f')).toEqual({ settings: { size: 1 } });
  });

  it('is reported with every invalid field, sorted by line', async () => {
    expect(await problemsOf('# mine\nsize: 10\nimage: ""\nheap: 1t\nclientPort: 80\n')).toEqual([
      expect.stringMatching(/^line 2: "size": .*a whole number from 1 to 9/),
      expect.stringMatching(/^line 3: "image": .*an image reference/),
      expect.stringMatching(/^line 4: "heap": .*from 32m to 64g/),
      expect.stringMatching(/^line 5: "clientPort": .*from 1024 to 65535/),
    ]);
  });

  it.each(SETTING_KEYS.filter((key) => key !== 'set'))('is reported with the allowed values of %s', async (key) => {
    const fileKey = fileKeyOf(key);
    for (const value of [key === 'tlsName' ? '["?"]' : '[1]', '{a: 1}', 'null', '"?"']) {
      const [problem, ...more] = await problemsOf(`name: zk\n${fileKey}: ${value}\n`);
      expect(more).toEqual([]);
      expect(problem).toMatch(new RegExp(`^line 2: "${fileKey}": .*use `));
    }
  });

  it('is reported with its unknown keys and the list of known ones', async () => {
    const problems = await problemsOf('sise: 3\nsize: 0\nZZ: 1\n');
    expect(problems).toHaveLength(3);
    expect(problems[0]).toMatch(/^line 1: "sise" is not a known field: use name, size, observers, .*ephemeral/);
    expect(problems[1]).toMatch(/^line 2: "size"/);
    expect(problems[2]).toMatch(/^line 3: "ZZ" is not a known/);
  });

  it('is reported with its invalid ensemble name', async () => {
    expect(await problemsOf('\nname: My_Ensemble\n')).toEqual([expect.stringMatching(/^line 2: "name": .*1-32/)]);
  });

  it.each([
    ['set: [a=b]', /^line 1: "set": .*key=value/],
    ['size: 3\nset:\n  a: 1\n  dataDir: /x', /^line [24]: "set.*is not allowed/],
    ['set:\n  a: [1]', /^line 2: "set\.a"/],
    ['set:\n  a: "x\\ny"', /^line [12]: "set/],
  ])('is reported with the problem in set: %j', async (text, problem) =>
    expect(await problemsOf(text)).toEqual([expect.stringMatching(problem)]),
  );

  it('is reported with every invalid field under set, its line and the allowed values', async () => {
    expect(await problemsOf('set:\n  a: 1\n  dataDir: x\n  b: [1]\n  c:\n  d: "x\\ny"\n  _e: 1\n')).toEqual([
      'line 3: "set.dataDir" is not allowed: zkd sets it itself',
      'line 4: "set.b": use one value, as in zoo.cfg',
      'line 5: "set.c": use one value, as in zoo.cfg',
      'line 6: "set.d" is not valid: use key=value on one line, as in zoo.cfg',
      'line 7: "set._e" is not valid: use key=value on one line, as in zoo.cfg',
    ]);
  });

  it('is reported with each field once, and its value as it was written', async () => {
    expect(await problemsOf('name: -x\nsize: 010\nobservers: 0x1\ngrowable: maybe\nnetwork: host\n')).toEqual([
      expect.stringMatching(/^line 1: "name": "-x" is not valid: use 1-32 /),
      'line 2: "size": "010" is not valid: use a whole number from 1 to 9',
      'line 3: "observers": "0x1" is not valid: use a whole number from 0 to 9',
      'line 4: "growable": "maybe" is not valid: use true or false',
      expect.stringMatching(/^line 5: "network": "host" is not valid: use .* user-defined network/),
    ]);
  });

  it('is reported without its secrets', async () => {
    for (const value of ['"hunter2\\nx"', '[hunter2]', '*hunter2', '@hunter2', '"a" hunter2', '"\\qhunter2"']) {
      const problems = await problemsOf(`set:\n  ssl.keyStore.password: ${value}\n`);
      expect(problems).toEqual([expect.stringMatching(/^line 2: /)]);
      expect(problems[0]).not.toContain('hunter2');
    }
  });

  it.each(['- size: 3', 'size', '42'])('is reported if it is not a mapping: %j', async (text) => {
    expect(await problemsOf(text)).toEqual([expect.stringMatching(/^line 1: .*mapping/)]);
  });

  it.each(['size: 3\nname:\u00a0dev\n', 'size: 3\nset:\n\tsnapCount: 5\n', '```yaml\nsize: 3\nname: dev\n```\n'])(
    'is reported with only the offending character: %j',
    async (text) => {
      expect(await problemsOf(text)).toEqual([expect.stringMatching(/non-breaking space|Markdown/)]);
    },
  );

  it.each([
    ['name: dev\nsize:3\n', 'line 2: this is text, not a key'],
    ['name:dev\nsize: 3\n', 'line 1: this is text, not a key'],
    ['set:\n  snapCount:5000\n', 'line 2: this is text, not a key'],
    ['name=dev\nsize=3\n', 'it is a .env or .properties file'],
    ['size = 3\n[set]\nsnapCount = 5\n', 'it is a TOML or INI file'],
  ])('is reported with its missing space or its other format: %j', async (text, problem) => {
    expect(await problemsOf(text)).toEqual([expect.stringContaining(problem)]);
  });

  it('is reported with the line of its syntax error', async () => {
    const problems = await problemsOf('size: 3\nimage: "zookeeper\nheap: 1g\n');
    expect(problems[0]).toMatch(/^line [234]: /);
    expect((await problemsOf('size: 3\nsize: 5\n'))[0]).toMatch(/^line 2: the key occurs twice/);
    expect(await problemsOf('size: 3\n---\nsize: 5\n')).toEqual([
      'line 2: a second document starts here, but only one is allowed',
    ]);
    expect((await problemsOf('size: *nowhere\n'))[0]).toMatch(/^line 1: /);
  });

  it('is rejected immediately if it exceeds a limit', async () => {
    async function* endless() {
      for (;;) yield Buffer.alloc(10_000);
    }
    expect(await failureOf(readSpecFile('-', endless()))).toMatchObject({
      code: 'usage',
      message: expect.stringContaining('size limit is 64 KB') as string,
    });
    expect(await problemsOf(`set: ${'{a: '.repeat(101)}`)).toEqual(['line 1: it is nested more than 100 levels deep']);
    expect(
      await problemsOf(`set: {a: &a x, ${Array.from({ length: 200 }, (_, index) => `k${index}: *a`).join()}}`),
    ).toEqual([expect.stringMatching(/^line 1: its YAML aliases/)]);
  });

  it('causes a usage error if it cannot be read', async () => {
    expect(await failureOf(readSpecFile('/nowhere/zkd.yaml'))).toMatchObject({
      code: 'usage',
      message: expect.stringContaining('/nowhere/zkd.yaml') as string,
    });
    expect((await failureOf(readSpecFile('/'))).code).toBe('usage');
    expect((await failureOf(readSpecFile(''))).message).toMatch(/^File "" cannot be read: /);
  });

  it('always causes a usage error with a line number', async () => {
    const bits = fc.constantFrom(
      'size',
      ': ',
      '3',
      '\n',
      '  ',
      '- ',
      '{',
      '}',
      '[',
      '"',
      "'",
      '&a',
      '*a',
      '!!',
      'set',
      '#',
      '|',
      '? ',
      '\t',
      'null',
      'name',
      '<<',
    );
    await fc.assert(
      fc.property(fc.array(bits, { maxLength: 14 }), async (parts) => {
        try {
          await parseSpecFile(parts.join(''), 'f');
          return true;
        } catch (error) {
          return error instanceof ZkdError && error.code === 'usage' && /line \d+/.test(error.message);
        }
      }),
      { numRuns: 500 },
    );
  });
});
