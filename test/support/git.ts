/** Shows what a user would commit. */
import { execa } from 'execa';

/** Turns a folder into a repository, runs `git add --all`, and returns the staged files. */
export async function stageAll(cwd: string): Promise<string[]> {
  await execa('git', ['init'], { cwd });
  await execa('git', ['-c', 'core.excludesFile=/dev/null', 'add', '--all'], { cwd });
  const { stdout } = await execa('git', ['ls-files'], { cwd, lines: true });
  return stdout;
}
