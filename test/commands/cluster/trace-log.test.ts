import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { runCommand } from '../../support/run-command.js';
import { useFolder } from '../../support/worlds/backup-world.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

/** What members 1 and 2 of a real ensemble logged after their leader was killed, with the prefixes of kubectl. */
const FAILOVER = readFileSync(new URL('../../support/saved-logs/failover.txt', import.meta.url), 'utf8');
const ELECTION = /1 +votes for member 2 in round 2: same epoch and zxid.*2 +epoch 2 starts, with members 1, 2/s;
const fileOf = useFolder();

const trace = (input: string, ...argv: string[]) =>
  runCommand('cluster:trace', ['--log', '-', ...argv], createWorld(), { input, columns: 200 });

const withoutPrefixes = (text: string): string => text.replace(/^\S+ \S+ /gm, '');

const linesOfPod = (pod: string): string =>
  FAILOVER.split('\n')
    .filter((line) => line.startsWith(`[pod/${pod}/`))
    .join('\n');

describe('cluster trace --log', () => {
  it('finds the ids of the pods without an engine, and names the member whose log is missing', async () => {
    const { exitCode, stdout, stderr, openings } = await trace(FAILOVER);
    expect({ exitCode, openings }).toEqual({ exitCode: 0, openings: [] });
    expect(stdout).toMatch(/ 1 +its log starts: zk-0\/zookeeper/);
    expect(stdout).toMatch(ELECTION);
    expect(stderr).toContain('No log of member 3');
    expect(stderr).toContain('clocks');
    expect(stderr).not.toContain('time zone');
  });

  it("merges files in Confluent's layout, and warns that they have no time zone", async () => {
    const inConfluentLayout = (pod: string): string =>
      withoutPrefixes(linesOfPod(pod)).replace(
        /^(\S+ \S+) \[myid:\] - (\w+) +\[.*?:o\.a\.z\.s\.q\.([\w$]+)@\d+\] - (.*)$/gm,
        '[$1] $2 $4 (org.apache.zookeeper.server.quorum.$3)',
      );
    await writeFile(fileOf('zk-1.log'), inConfluentLayout('zk-1'));
    const { stdout, stderr } = await trace(inConfluentLayout('zk-0'), '--log', fileOf('zk-1.log'));
    expect(stdout).toMatch(ELECTION);
    expect(stderr).toContain('have no time zone');
  });

  it('warns if two servers have the same id', async () => {
    const twin = linesOfPod('zk-0').replaceAll('pod/zk-0', 'pod/zk-9');
    expect((await trace(FAILOVER + twin)).stderr).toContain('zk-0/zookeeper and zk-9/zookeeper both have id 1');
  });

  it.each([
    ['the log of another program', 'GET / 200\n', [], 'contains no lines from a ZooKeeper server'],
    ['a log that xz has compressed', '\xfd7zXZ\0\0\x04\n', [], 'decompress or extract it first'],
    ['logs that were joined without prefixes', withoutPrefixes(FAILOVER), [], 'mixes the lines of members 1, 2'],
    [
      'a log without an id',
      '[2026-03-01 10:00:00,123] INFO Started (org.apache.zookeeper.server.X)',
      [],
      "server's id",
    ],
    ['an ensemble as well', FAILOVER, ['zk'], 'cannot be used with'],
  ])('rejects %s', async (_, input, argv, text) => {
    expect(await trace(input, ...argv)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(text) as string });
  });
});
