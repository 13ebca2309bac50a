/** What only a real process can show about dropped input: the bytes of its arguments, and the origin of its stdin. */
// @module-tag linux
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { useEnsembles } from '../support/scenario.js';

const RUN = fileURLToPath(new URL('../../bin/run.js', import.meta.url));

const ensembles = useEnsembles();

/** Runs a script in which `zkd` works on the shared ensemble. Rejects unless it exits with 0. */
async function runScript(script: string): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const { name } = (await ensembles.share()).cluster;
  const env = { ZKD_CLUSTER: name, NO_COLOR: '1' };
  const commands = script.replaceAll('zkd', '"$0" "$1"');
  return execa('bash', ['-ec', commands, process.execPath, RUN], { env, stdin: 'ignore' });
}

const NOT_FOUND = 3;

it.each([String.raw`zkd znode create /latin $'caf\xe9'`, String.raw`zkd lock run /job -- echo $'caf\xe9'`])(
  'an argument that is not UTF-8 is rejected in: %s',
  async (script) => {
    const { stdout, stderr } = await runScript(`${script} || echo $?`);
    expect(stdout).toBe('2');
    expect(stderr).toContain('An argument contains U+FFFD');
    expect(stderr).not.toContain('caf');
  },
);

describe('a file on stdin', () => {
  const withFile = (script: string): string =>
    String.raw`f=$(mktemp); trap 'rm $f' EXIT; printf 'c\nd\n' >$f; ${script}`;

  it('is stored by znode create, and keeps its lines for a later loop', async () => {
    const loop = 'while read -r n; do zkd znode create /file/$n; done';
    const script = `{ zkd znode create /file; ${loop}; } <$f; zkd znode get /file/c; zkd znode get /file`;
    expect((await runScript(withFile(script))).stdout).toBe('/file\n/file/c\n/file/d\nc\nd');
  });
});

describe('a pipe on stdin', () => {
  it.each([
    'echo x | zkd znode create /piped',
    '{ sleep 1; echo x; } | zkd znode create /piped',
    'echo x | timeout 60 zkd znode create /piped',
    'zkd znode create /piped < <(echo x)',
  ])('with data is rejected in: %s', async (script) => {
    const { stdout, stderr } = await runScript(`${script} || echo $?; zkd znode stat /piped || echo $?`);
    expect(stdout).toBe(`2\n${NOT_FOUND}`);
    expect(stderr).toContain('pass - after the path');
  });

  it.each([
    'zkd znode create /loop- -s',
    'timeout 60 zkd znode create /loop- -s',
    'echo "$(zkd znode create /loop- -s)"',
    '(zkd znode create /loop- -s <&0 &) | cat',
  ])('keeps its lines for a loop around: %s', async (body) => {
    const { stdout } = await runScript(String.raw`printf 'a\nb\n' | while read -r n; do echo $n; ${body}; done`);
    expect(stdout).toMatch(/^a\n\/loop-\d+\nb\n\/loop-\d+$/);
  });

  it.each(['true | zkd znode create /idle- -s', 'sleep 4 | zkd znode create /idle- -s'])(
    'without data is ignored in: %s',
    async (script) => {
      expect((await runScript(script)).stdout).toMatch(/^\/idle-\d+$/);
    },
  );

  it('is ignored if it is the idle socket of a program that has started zkd', async () => {
    const { name } = (await ensembles.share()).cluster;
    const zkd = execa(process.execPath, [RUN, 'znode', 'create', '/spawned', '--cluster', name], { stdin: 'pipe' });
    expect((await zkd).stdout).toBe('/spawned');
  });

  it('is not mentioned in JSON that is merged with stderr', async () => {
    const { stdout } = await runScript('echo hello | { zkd znode create /merged --json 2>&1; true; }');
    expect(JSON.parse(stdout)).toEqual({ path: '/merged' });
  });

  it('is mentioned by cluster up, unless the whole script has it, as in CI', async () => {
    const direct = await runScript('echo "size: 1" | zkd cluster up --dry-run');
    expect(direct.stderr).toContain('did not read stdin');
    const inherited = await runScript('true | { zkd cluster up --dry-run; true; }');
    expect(inherited.stderr).not.toContain('stdin');
  });
});
