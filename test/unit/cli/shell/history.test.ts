import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { History, MAX_HISTORY_LINES } from '../../../../src/cli/shell/history.js';
import { digestId } from '../../../../src/zookeeper/index.js';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-history-'));
});
afterEach(() => rm(folder, { recursive: true }));

const fileOf = (): string => join(folder, 'zkd', 'shell-history-v1');

async function loadHistory(stateHome = folder): Promise<History> {
  const history = new History();
  await history.load({ XDG_STATE_HOME: stateHome });
  return history;
}

describe('the history', () => {
  it.each([
    'addauth digest al:pw',
    'addAuth custom token',
    'add_auth digest al:pw',
    'add auth custom token',
    'adduath custom token',
    '"addauth" custom token',
    '#addauth custom token',
    'zkd znode addauth custom token',
    'addauthdigest al:pw',
    'ls /addauth digest al:pw',
    'auth custom token',
    'setAcl /a digest:al:pw:cdrwa',
    "setAcl /a 'world:anyone:r,digest:al:p w:r'",
    'setAcl /a digest:al:pw',
    'setAcl /a digets:al:pw:cdrwa',
    'setAcl /a auth:al:pw:cdrwa',
    'setAcl /a al:pw:cdrwa',
    'setAcl -R /a al:pw',
    'acl set /a al:pw --yes',
    'create /a x --acl al:pw',
    'create /a x --acl=world:anyone:r,al:pw:r',
    'create /a x --acl=digest:al:pw:r',
    'ZKD_AUTH=custom:token ls',
    ' set /a password',
  ])('leaves out: %s', async (line) => {
    const history = await loadHistory();
    await history.add(line, true);
    expect(history.lines).toEqual([]);
  });

  it.each([
    'setAcl /a auth::cdrwa',
    'setAcl /a sasl:al:r,ip:10.0.0.1:r',
    `setAcl /a digest:${digestId('al:pw')}:r`,
    'create /a x --acl=world:anyone:r,x509:CN=al:r',
    'setAcl /a world:anyone',
    'setAcl /a:b world:anyone:r',
    'cd auth',
    'get /addauth',
    'set /a zk1:2181,zk2:2181',
  ])('keeps: %s', async (line) => {
    const history = await loadHistory();
    await history.add(line, true);
    expect(history.lines).toEqual([line]);
  });

  it('has the lines of two shells', async () => {
    const shells = [await loadHistory(), await loadHistory()];
    await Promise.all(shells.map((history, index) => history.add(`ls /${index}`, true)));
    expect((await loadHistory()).lines.toSorted()).toEqual(['ls /0', 'ls /1']);
  });

  it('is shortened to the latest lines', async () => {
    await (await loadHistory()).add('ls', true);
    const lines = Array.from({ length: 2 * MAX_HISTORY_LINES }, (_, index) => `ls /${index}\n`);
    await writeFile(fileOf(), lines.join(''));
    await loadHistory();
    expect(await readFile(fileOf(), 'utf8')).toBe(lines.slice(MAX_HISTORY_LINES).join(''));
  });

  it('works without a writable folder', async () => {
    await writeFile(join(folder, 'file'), '');
    const history = await loadHistory(join(folder, 'file'));
    await history.add('ls', true);
    expect(history.lines).toEqual(['ls']);
  });
});
