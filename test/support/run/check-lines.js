// Fails where a comment has lines of more than 120 characters: the formatter breaks code, but no comments.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const MOST = 120;
const root = fileURLToPath(new URL('../../..', import.meta.url));
const files = execFileSync(
  'git',
  ['ls-files', '--cached', '--others', '--exclude-standard', '*.ts', '*.tsx', '*.js', '*.cjs', '*.mjs'],
  {
    cwd: root,
    encoding: 'utf8',
  },
);
const isLong = (line) => line.length > MOST && /^\s*(\/\/|\/?\*)/.test(line) && !/https?:\/\/\S{60}/.test(line);
const long = files
  .trim()
  .split('\n')
  .filter((file) => existsSync(`${root}${file}`))
  .flatMap((file) =>
    readFileSync(`${root}${file}`, 'utf8')
      .split('\n')
      .flatMap((line, index) => (isLong(line) ? `${file}:${index + 1}` : [])),
  );
if (long.length > 0) {
  console.error(`Comments with more than ${MOST} characters in a line:\n${long.join('\n')}`);
  process.exitCode = 1;
}
