import { cp, mkdir, mkdtemp, readFile, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

let folder = '';
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-dev-'));
  // The copy has no `dist` and no manifest, so the tests cannot run an earlier build by mistake.
  for (const part of ['bin', 'src', 'package.json', 'package-lock.json', 'tsconfig.json', '.config'])
    await cp(join(root, part), join(folder, part), { recursive: true });
  // The tests build several times, so the copy has only the command that they change.
  const command = await readFile(ls());
  await rm(join(folder, 'src/commands'), { recursive: true });
  await mkdir(join(folder, 'src/commands/cluster'), { recursive: true });
  await writeFile(ls(), command);
  await symlink(join(root, 'node_modules'), join(folder, 'node_modules'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const dev = (...argv: string[]) => execa(process.execPath, [join(folder, 'bin/dev.js'), ...argv], { reject: false });
const ls = (): string => join(folder, 'src/commands/cluster/ls.ts');

it('bin/dev.js runs the current sources, including a new command, in two concurrent processes', async () => {
  const text = await readFile(ls(), 'utf8');
  await writeFile(ls(), text.replace(/summary = '[^']*'/, "summary = 'Say what was written a moment ago.'"));
  await writeFile(
    join(folder, 'src/commands/cluster/brand-new.ts'),
    text.replace(/summary = '[^']*'/, "summary = 'A new command.'"),
  );
  const [changed, added] = await Promise.all([dev('cluster', 'ls', '--help'), dev('cluster', 'brand-new', '--help')]);
  expect(changed).toMatchObject({
    exitCode: 0,
    stderr: '',
    stdout: expect.stringContaining('Say what was written a moment ago.') as string,
  });
  expect(added).toMatchObject({ exitCode: 0, stderr: '', stdout: expect.stringContaining('A new command.') as string });
  expect(await readdir(join(folder, '.cache/dev'))).toHaveLength(1);
});

it('a build replaces only the changed files of dist, atomically, because zkd may be running from it', async () => {
  const build = () => execa(process.execPath, [join(folder, 'bin/lib/build.js')]);
  const inodes = () =>
    Promise.all(
      ['main.js', 'commands/cluster/ls.js'].map(async (file) => (await stat(join(folder, 'dist', file))).ino),
    );
  await build();
  const [main, command] = await inodes();
  await writeFile(join(folder, 'dist/commands/cluster/gone.js'), 'what an older build had');
  await writeFile(ls(), (await readFile(ls(), 'utf8')).replace(/summary = '[^']*'/, "summary = 'Once more.'"));
  await build();
  const [sameMain, otherCommand] = await inodes();
  expect(sameMain).toBe(main);
  expect(otherCommand).not.toBe(command);
  expect(await readdir(join(folder, 'dist/commands/cluster'))).not.toContain('gone.js');
  expect(await readdir(join(folder, '.cache'))).toEqual(['dev']);
});

it('bin/dev.js names a source that does not compile, and exits with 1', async () => {
  await writeFile(ls(), 'export default class {');
  const { exitCode, stdout, stderr } = await dev('cluster', 'ls', '--help');
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
  expect(stderr).toContain('src/commands/cluster/ls.ts');
  expect(await readdir(join(folder, '.cache/dev'))).toHaveLength(1);
});
