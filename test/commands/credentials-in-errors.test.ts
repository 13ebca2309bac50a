/** Users put credentials in the wrong place, and errors end up in logs. */
import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { runCommand } from '../support/run-command.js';
import { useFolder } from '../support/worlds/backup-world.js';

const UNAVAILABLE = new ZkdError('failure', 'Nothing can be reached in this test');
const inFolder = useFolder();

async function failureOf(id: string, argv: readonly string[], variables: object = {}): Promise<string> {
  const env = { ZKD_CONNECT: '127.0.0.1:1', ...variables };
  const { exitCode, stdout, stderr } = await runCommand(id, [...argv], UNAVAILABLE, { env, openError: UNAVAILABLE });
  expect(exitCode).not.toBe(0);
  return stdout + stderr;
}

describe('an error', () => {
  it.each([
    ['znode:ls', '/ --auth-file digest:al:s3cret', 'digest:al:...'],
    ['znode:ls', '/ --auth-file al:s3cret', 'al:...'],
    ['znode:ls', '/ --auth=digest:al:s3cret', '--auth'],
    ['znode:ls', '/ digest:al:s3cret', 'digest:al:...'],
    ['znode:ls', '/ --connect al:s3cret@localhost:2181', 'al:...@localhost:2181'],
    ['znode:ls', '/ --connect al:s3cret,s3cret@localhost', 'al:...'],
    ['znode:ls', '/ --timeout digest:al:"s3cret', 'digest:al:...'],
    ['znode:ls', '/ --via ssh://al:s3cret@localhost', 'ssh://al:...@localhost'],
    ['znode:acl:set', '/a al:s3cret', 'al:...'],
    ['session:ls', '--admin-url http://al:s3cret@localhost', 'http://al:...@localhost'],
    ['cluster:up', 'zk --pull digest:al:s3cret', 'digest:al:...'],
    ['cluster:up', 'zk --size ssl.password=s3cret', 'ssl.password=...'],
  ])('of "%s %s" masks the password in the text, in JSON and in the stack trace', async (id, line, masked) => {
    for (const flags of [[], ['--json']]) {
      const output = await failureOf(id, [...line.split(' '), ...flags], { ZKD_DEBUG: '1' });
      expect(output).not.toContain('s3cret');
      expect(output).toContain(masked);
    }
  });

  it('masks the password in a variable, and names the variable', async () => {
    const output = await failureOf('znode:ls', ['/'], { ZKD_CONNECT: 'al:s3cret@localhost' });
    expect(output).not.toContain('s3cret');
    expect(output).toContain('ZKD_CONNECT');
  });

  it('masks the password in the --result file', async () => {
    const file = inFolder('result.json');
    await failureOf('lock:run', ['/a', '--result', file, '--auth-file', 'digest:al:s3cret', '--', 'true']);
    const result = await readFile(file, 'utf8');
    expect(result).not.toContain('s3cret');
    expect(result).toContain('digest:al:...');
  });
});
