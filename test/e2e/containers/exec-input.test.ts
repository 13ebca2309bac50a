/** What only a real process can show about `containers exec`: the owner of `-h`, and the origin of its stdin. */
// @module-tag linux
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { IMAGE } from '../../support/images.js';
import { docker, useEnsembles } from '../../support/scenario.js';

const RUN = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));

const ensembles = useEnsembles();

const SCRIPTS: readonly (readonly [script: string, stdout: RegExp])[] = [
  ['run $C df -h', /^Filesystem/],
  ['run $C ls --help', /^Usage: ls/],
  ['run -T $C cat <$F', /^a\nb$/],
  ['echo x | run -i $C cat', /^x$/],
  ['echo x | run $C echo ran || echo $?', /^2$/],
  ['sleep 8 | run -T $C echo ran 2>&1 || echo $?', /put -i before.*\n2$/s],
  ['true | run -T $C echo ran', /^ran$/],
  ['{ run -T $C echo ran; kill $!; } < <(exec sleep 600)', /^ran$/],
  ['while read -r n; do echo $n; run $C cat; done <$F', /^a\nb$/],
  ['cat $F | while read -r n; do echo $n; run -t $C true; done', /^a\nb$/],
];

it('the command gets its own flags and a redirected file, but a pipe only with -i', async () => {
  const { cluster } = await ensembles.share();
  const container = `${cluster.name}-input`;
  ensembles.defer(() => docker('rm', '--force', '--volumes', container));
  await docker('run', '--detach', '--name', container, '--entrypoint', 'sleep', IMAGE, '600');
  const env = { ZKD_CLUSTER: cluster.name, C: container };
  const prelude = String.raw`F=$(mktemp); trap 'rm $F' EXIT; printf 'a\nb\n' >$F`;
  for (const [script, expected] of SCRIPTS) {
    const commands = `${prelude}; ${script.replace('run', '"$0" "$1" containers exec')}`;
    const { stdout } = await execa('bash', ['-ec', commands, process.execPath, RUN], { env, stdin: 'ignore' });
    expect(stdout, script).toMatch(expected);
  }
});
