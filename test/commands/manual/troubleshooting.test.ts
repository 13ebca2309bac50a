/**
 * Compares each entry of docs/troubleshooting.md with the doctor's report on recorded logs. An entry has a message as
 * its heading, the doctor's findings in quotation marks, and a list of steps.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { CheckResult } from '../../../src/operations/doctor/index.js';
import type { LogFinding } from '../../../src/servers/server-log/index.js';
import { examineText, readClientSample } from '../../support/logs/client-samples.js';
import { readSample } from '../../support/logs/samples.js';
import { runCommand } from '../../support/run-command.js';

interface EntryCheck {
  /** One log for each finding that the entry quotes, in the same order. The steps are those for the first. */
  readonly logs: readonly string[];
  /** A phrase that both the doctor's advice and the entry's last step must contain. */
  readonly advice: string;
}

const readServerSample = (name: string): string =>
  readSample(name)
    .map(({ line }) => line)
    .join('\n');
const readServers = (...names: string[]): string[] => names.map(readServerSample);
const readClients = (...names: string[]): string[] => names.map((name) => readClientSample(name, 'curator'));

// No recorded log has these messages.
const REJECTED_WORD_LOG = 'ruok is not executed because it is not in the whitelist.';
const TAKEN_BROKER_ID_LOG = [
  "[2026-12-28 01:43:22,947] ERROR Error while creating ephemeral at /brokers/ids/1, node already exists and owner '1'",
  '[2026-12-28 01:43:22,950] ERROR Fatal error during KafkaServer startup (kafka.server.KafkaServer)',
  'org.apache.zookeeper.KeeperException$NodeExistsException: KeeperErrorCode = NodeExists',
].join('\n');

const CHECKS: Readonly<Partial<Record<string, EntryCheck>>> = {
  'Unable to load database on disk': {
    logs: readServers('log-damaged', 'epoch-files', 'permissions', 'transaction-too-large'),
    advice: 'If a quorum of other members is serving',
  },
  'No snapshot found, but there are log entries': {
    logs: readServers('snapshots-missing'),
    advice: 'start once with snapshot.trust.empty=true',
  },
  'No space left on device': { logs: readServers('disk-full'), advice: 'set autopurge.purgeInterval=1' },
  'Unable to create data directory': { logs: readServers('permissions.create'), advice: 'writable for the user' },
  'myid file is missing': { logs: readServers('myid-missing'), advice: 'write the number of its server.N line' },
  'OutOfMemoryError: Java heap space': { logs: readServers('heap-full'), advice: 'a larger -Xmx' },
  'Cannot open channel to … at election address': {
    logs: readServers('peer-unreachable', 'unresolved-name'),
    advice: 'Check that the other members are running',
  },
  'fsync-ing the write ahead log': { logs: readServers('slow-fsync'), advice: 'a fast disk of their own' },
  'Too many connections from': { logs: readServers('connection-limit'), advice: 'leaks connections' },
  'Len error': { logs: readServers('request-too-large'), advice: 'all servers and clients' },
  'Refusing session … as it has seen zxid': { logs: readServers('client-ahead'), advice: 'restart that client' },
  'Connection refused': { logs: readClients('refused'), advice: 'localhost is the container itself' },
  'KeeperErrorCode = ConnectionLoss': {
    logs: [readClientSample('refused', 'curator'), readClientSample('disconnected.large-request', 'java-3.9')],
    advice: 'localhost is the container itself',
  },
  'Unable to read additional data from server': {
    logs: readClients('handshake-closed.no-quorum', 'disconnected.election'),
    advice: "the servers' logs",
  },
  'Client session timed out, have not heard from server': {
    logs: readClients('client-paused', 'no-response'),
    advice: 'raise its session timeout',
  },
  'Packet len … is out of range': {
    logs: readClients('large-response', 'other-protocol'),
    advice: 'znode find / --min-size 1m',
  },
  'KeeperErrorCode = NoAuth': { logs: readClients('no-auth'), advice: "Compare the client's credentials with the ACL" },
  'ruok is not executed because it is not in the whitelist': {
    logs: [REJECTED_WORD_LOG],
    advice: 'Add that word to 4lw.commands.whitelist',
  },
  'Invalid cluster.id': { logs: [readClientSample('other-data.kafka', 'kafka')], advice: 'Keep meta.properties' },
  'KeeperErrorCode = NodeExists': { logs: [TAKEN_BROKER_ID_LOG], advice: 'Wait for the session timeout' },
};

const NO_ENGINE = new Error('The engine must not be opened');
const READ_ONLY_COMMAND =
  /^zkd (?:doctor|cluster (?:status|df|top)|session ls|znode (?:acl get|find))(?: |$)| --dry-run$/;
const COMMAND_BY_REMEDY: Readonly<Partial<Record<string, string>>> = {
  rebuild: 'zkd cluster up zk --rebuild ',
  heap: 'zkd cluster up zk --heap ',
  'free-space': 'zkd cluster purge zk',
};

const findAll = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, one = '']) => one);
const listCommands = (step: string): string[] => findAll(step, /`(zkd [^`]+)`/g);
const listChanges = (step: string): string[] => listCommands(step).filter((line) => !READ_ONLY_COMMAND.test(line));

function parseEntry(section: string) {
  const [heading = '', ...lines] = section.replace(/^## [^]*/m, '').split('\n');
  const [cause = '', ...steps] = lines.join(' ').replace(/ +/g, ' ').split(' - **');
  return { heading, findings: findAll(cause, /"([^"]+)"/g), steps };
}

async function runDoctor(input: string) {
  const { stdout } = await runCommand('doctor', ['--log', '-', '--json'], NO_ENGINE, { input });
  const { checks } = JSON.parse(stdout) as { checks: CheckResult<string>[] };
  const problems = checks.filter(({ status }) => status === 'fail' || status === 'warn');
  return {
    findings: problems.map(({ message }) => message).join('\n'),
    advice: problems.flatMap(({ cures }) => cures).join('\n'),
  };
}

/** Returns the start of the command for a managed ensemble, which the report on a saved log does not show. */
function findManagedFix({ fix, remedy }: LogFinding): string | undefined {
  if (fix.flags) return `zkd cluster up zk ${fix.flags.join(' ').replace(/\d+$/, '')}`;
  return remedy && COMMAND_BY_REMEDY[remedy.action];
}

const page = readFileSync(new URL('../../../docs/troubleshooting.md', import.meta.url), 'utf8');
const entries = page.split(/^### /m).slice(1).map(parseEntry);

it('every entry of the troubleshooting page has a check, and every check has an entry', () => {
  expect(entries.map(({ heading }) => heading)).toEqual(Object.keys(CHECKS));
});

describe.each(entries)('the troubleshooting entry $heading', ({ heading, findings, steps }) => {
  const { logs = [], advice = '' } = CHECKS[heading] ?? {};
  const [firstLog = ''] = logs;

  it('quotes what the doctor finds in logs with that message', async () => {
    expect(findings).toHaveLength(logs.length);
    const hasMessage = (line: string): boolean => heading.split(' … ').every((part) => line.includes(part));
    for (const [index, log] of logs.entries()) {
      expect(log.split('\n').some(hasMessage)).toBe(true);
      expect((await runDoctor(log)).findings).toContain(findings[index]);
    }
  });

  it('has a command for managed ensembles and for other servers', () => {
    const labels = steps.filter((step) => listCommands(step).length > 0).map((step) => step.replace(/:.*/, ''));
    expect([['Managed', 'Kubernetes and VMs'], ['Any ensemble']]).toContainEqual(labels);
  });

  it("gives the doctor's advice for servers that are not managed, and only commands that change nothing", async () => {
    const step = steps.at(-1) ?? '';
    const report = await runDoctor(firstLog);
    expect(report.advice).toContain(advice);
    expect(step.replaceAll('`', '')).toContain(advice);
    for (const setting of findAll(step, /`([\w.-]+=)/g)) expect(report.advice).toContain(setting);
    expect(listChanges(step)).toEqual([]);
  });

  it('changes a managed ensemble only as the doctor would', async () => {
    const { servers } = await examineText(firstLog);
    const finding = servers[0]?.analysis.findings.find(({ cause }) => cause.includes(findings[0] ?? ''));
    const fix = finding && findManagedFix(finding);
    expect(listChanges(steps[0] ?? '')).toEqual(fix === undefined ? [] : [expect.stringContaining(fix)]);
  });
});
