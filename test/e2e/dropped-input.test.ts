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
  const env = { ZKD_CLUSTER: name, NO_COLOR: '1', npm_command: undefined, npm_execpath: undefined };
  const commands = script.replaceAll('zkd', '"$0" "$1"');
  return execa('bash', ['-ec', commands, process.execPath, RUN], { env, stdin: 'ignore' });
}

describe('an argument', () => {
  it.each([String.raw`zkd znode create /latin $'caf\xe9'`, String.raw`zkd lock run /job -- true $'caf\xe9'`])(
    'that is not UTF-8 gets a warning in: %s',
    async (script) => {
      const { stderr } = await runScript(script);
      expect(stderr).toContain('Warning: An argument is not valid UTF-8');
      expect(stderr).not.toContain('caf');
    },
  );

  it('with a U+FFFD that the user has typed gets no warning', async () => {
    expect((await runScript(String.raw`zkd znode create /typed $'\xef\xbf\xbd'`)).stderr).not.toContain('Warning');
  });

  it('with U+FFFD gets a warning under npx, which has already replaced the bytes', async () => {
    const { stderr } = await runScript(String.raw`npm_command=exec zkd znode create /npx $'\xef\xbf\xbd'`);
    expect(stderr).toContain('Warning: An argument contains U+FFFD');
  });
});

describe('a pipe on stdin', () => {
  it('keeps its lines for a loop around znode create', async () => {
    const { stdout } = await runScript(String.raw`printf 'a\nb\n' | while read -r n; do zkd znode create /$n; done`);
    expect(stdout).toBe('/a\n/b');
  });

  it('is not mentioned in JSON that is merged with stderr', async () => {
    const { stdout } = await runScript('echo hello | zkd znode create /merged --json 2>&1');
    expect(JSON.parse(stdout)).toEqual({ path: '/merged' });
  });

  it('is mentioned by cluster up, unless the whole script has it, as in CI', async () => {
    const direct = await runScript('echo "size: 1" | zkd cluster up --dry-run');
    expect(direct.stderr).toContain('did not read stdin');
    const inherited = await runScript('true | { zkd cluster up --dry-run; true; }');
    expect(inherited.stderr).not.toContain('stdin');
  });
});
