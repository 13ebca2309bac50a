/** The decisions of docs/examples/kafka/release.py, for handwritten folders and a fake kafka-configs.sh. */
// @module-tag kafka
import { mkdtemp, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { DAY_MS } from '../support/clients/kafka-client.js';
import { writeLogDir } from '../support/kafka-folders.js';
import { KAFKA_SCRIPTS } from '../support/scenarios/kafka-page.js';

const ALTER = 'kafka-configs.sh "$@" --alter --entity-type topics --entity-name orders';
const TOOL = 'case $1 in --describe) cat "$3" ;; *) echo "$@" >>altered ;; esac';
const LIMIT = 2n ** 63n - 2n;
const HOLD = { 'retention.ms': LIMIT, 'retention.bytes': LIMIT, 'min.compaction.lag.ms': LIMIT };
const HOLD_OF_0_7 = { 'retention.ms': -1, 'retention.bytes': -1, 'min.compaction.lag.ms': 2n ** 63n - 1n };
const DEFAULTS = {
  'log.cleanup.policy': 'delete',
  'log.retention.ms': null,
  'log.retention.hours': 168,
  'log.retention.bytes': -1,
  'log.retention.check.interval.ms': 300_000,
  'log.cleaner.min.compaction.lag.ms': 0,
  'log.cleaner.min.cleanable.ratio': 0.5,
};
const COMPACT = { 'cleanup.policy': 'compact' };

interface Situation {
  /** The age of each segment in days. A segment has 61 bytes, and the broker stopped two days ago. */
  readonly ages?: readonly number[];
  readonly compactedOffset?: number;
  readonly added?: string;
  readonly line?: string;
  readonly current?: object;
  readonly defaults?: object;
  readonly runningBroker?: number;
  readonly isOldListing?: boolean;
  readonly tool?: string;
  readonly flags?: readonly string[];
}

const daysAgo = (days: number): number => Date.now() - days * DAY_MS;

function formatDescription(entity: string, settings: object): string {
  const lines = Object.entries(settings).map(([key, value]) => `  ${key}=${value} sensitive=false synonyms={}\n`);
  return `All configs for ${entity} are:\n${lines.join('')}`;
}

async function listBroker(logDir: string, situation: Situation): Promise<string> {
  const { ages = [3, 3, 3], compactedOffset = 0, isOldListing = false } = situation;
  await writeLogDir(logDir, 1, { 'orders-0': { epochs: ages.map(() => 0), timestamps: ages.map(daysAgo) } });
  await writeFile(join(logDir, 'cleaner-offset-checkpoint'), `0\n1\norders 0 ${compactedOffset}\n`);
  const checkpoint = join(logDir, 'replication-offset-checkpoint');
  await writeFile(checkpoint, '');
  await utimes(checkpoint, new Date(), new Date(daysAgo(2)));
  const { stdout } = await execa('python3', [join(KAFKA_SCRIPTS, 'list-partitions.py'), logDir]);
  const line = stdout.replaceAll('\n', '');
  return isOldListing ? line.replace('"segments"', '"unknown"') : line;
}

async function release(situation: Situation) {
  const { added, current, defaults, runningBroker = 1, tool = TOOL, flags = [] } = situation;
  const cwd = await mkdtemp(join(tmpdir(), 'zkd-kafka-release-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const addition = added === undefined ? '' : `--add-config ${added}`;
  const files = {
    'release-topics.sh': situation.line ?? `${ALTER} ${addition} --delete-config ${Object.keys(HOLD).join()}`,
    'release-topics.jsonl': await listBroker(join(cwd, 'data'), situation),
    brokers: formatDescription(`broker ${runningBroker}`, { ...DEFAULTS, ...defaults }),
    topics: formatDescription('topic orders', { ...HOLD, ...current }),
    altered: '',
    tool,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text);
  const args = [join(KAFKA_SCRIPTS, 'release.py'), 'release-topics.sh', '--kafka-configs', 'sh tool', ...flags];
  const { exitCode, all } = await execa('python3', args, { cwd, all: true, reject: false });
  return { exitCode, output: all, altered: await readFile(join(cwd, 'altered'), 'utf8') };
}

describe('release.py', () => {
  it.each<[string, Situation, string]>([
    ['whose messages expired during the outage', { ages: [8, 3] }, '61 of 122'],
    ['whose old segment follows a recent one', { ages: [3, 30] }, '0 of 122'],
    ['with a long default retention', { ages: [10], defaults: { 'log.retention.ms': 30 * DAY_MS } }, '0 of 61'],
    ['whose line was corrected', { ages: [10], added: 'cleanup.policy=compact' }, 'all but the latest'],
    ['that was corrected in Kafka', { ages: [10], current: { 'retention.ms': 30 * DAY_MS } }, '0 of 61'],
    ['that was made unlimited in Kafka', { ages: [8], current: { 'retention.ms': -1 } }, '0 of 61'],
    ['that 0.7.0 has put on hold', { ages: [8], current: HOLD_OF_0_7 }, '61 of 61'],
    ['that passed its size just before the stop', { ages: [3, 3, 2], added: 'retention.bytes=100' }, '61 of 183'],
    ['that is still compacted', { compactedOffset: 1, added: 'cleanup.policy=[compact,delete]' }, '0 of 183'],
    ['whose loss is accepted', { ages: [10], flags: ['--accept', 'orders'] }, '61 of 61'],
  ])('releases a topic %s', async (_, situation, deleted) => {
    const { exitCode, output, altered } = await release(situation);
    expect(output).toContain(`would delete ${deleted}`);
    expect(altered).toContain('--entity-name orders');
    expect(exitCode).toBe(0);
  });

  it.each<[string, Situation, string]>([
    ['its messages outlived the retention', { ages: [10, 3] }, 'longer than retention.ms'],
    ['it stayed above its size', { added: 'retention.bytes=100' }, 'more than retention.bytes'],
    ['most of it is above its size', { ages: [2, 2, 2], added: 'retention.bytes=9' }, 'more than retention.bytes'],
    ['it became compacted', { compactedOffset: 1 }, 'has been compacted'],
    ['it is no longer compacted', { current: COMPACT }, '122 bytes that these settings would have compacted'],
    ['it was never compacted', { ages: [3], current: COMPACT }, 'cannot confirm cleanup.policy'],
    ['its accepted line starts with #', { line: `# ${ALTER}`, flags: ['--accept', 'orders'] }, 'First correct'],
    ['its broker is down', { runningBroker: 2 }, 'broker 1 is not running'],
    ['its listing is from 0.7.0', { isOldListing: true }, 'do not show its segments'],
    ['its line has a placeholder', { added: 'retention.ms=MILLISECONDS' }, 'not a number'],
    ['its line is malformed', { added: 'cleanup.policy=compact,delete' }, 'Correct line 1'],
    ['Kafka rejects the change', { tool: 'test $1 = --describe && cat "$3"' }, 'orders: kafka-configs.sh failed'],
    ['the tool is too old', { tool: 'echo all is not a recognized option; exit 1' }, 'Kafka 2.5.1 or later'],
  ])('leaves a topic on hold if %s', async (_, situation, reason) => {
    const result = await release(situation);
    expect(result.output).toContain(reason);
    expect(result).toMatchObject({ exitCode: 1, altered: '' });
  });

  it('removes the whole hold, even if a rewritten line does not', async () => {
    const { altered } = await release({ line: `${ALTER} --add-config retention.ms=-1` });
    expect(altered).toContain('--delete-config retention.bytes,min.compaction.lag.ms');
  });

  it.each<[string, Situation]>([
    ['in a dry run', { flags: ['--dry-run'] }],
    ['for a released topic', { current: { 'min.compaction.lag.ms': null } }],
  ])('changes nothing %s', async (_, situation) => {
    expect(await release(situation)).toMatchObject({ exitCode: 0, altered: '' });
  });
});
