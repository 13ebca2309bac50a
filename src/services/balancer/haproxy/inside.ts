/**
 * Reads and changes HAProxy from inside its container. Each operation is a single command, so it stays consistent if
 * zkd dies halfway or two zkd processes run at once. The command is a Perl script, because every Debian-based image has
 * Perl. The script uses the master's socket, which is not reachable from outside. It is run through the engine, so this
 * also works on a remote host.
 */
import type { Engine, ExecResult } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { Certificate } from '../model/certificate.js';
import { parseChecks, type HealthCheck } from './checks.js';
import { parseServers } from './configuration.js';
import SCRIPT from './inside.pl';
import { parseMaster, parseSlots, type MasterState, type RunningSlot } from './running.js';
import { formatSections, parseSections } from './sections.js';

export interface RunningState {
  readonly configuration: string;
  readonly memory: string;
  /** The container's /etc/resolv.conf. */
  readonly resolvConf: string;
  /** The state of the processes and slots; undefined if HAProxy does not respond. */
  readonly running: { readonly master: MasterState; readonly slots: readonly RunningSlot[] } | undefined;
  /** The result of each server's health check, if all have failed. Only `readStateAfterChecks` fills this in. */
  readonly failedChecks: readonly HealthCheck[];
}

export interface HaproxyChange {
  readonly kind: 'runtime' | 'reload';
  readonly commands: readonly string[];
  readonly configuration: string;
  readonly memory: string;
  /** A new certificate, for a reload. */
  readonly certificate?: Certificate;
}

/**
 * The result of a change. Its kind is `done` if the change was applied, and otherwise says why it was not:
 * - `stale`: another process changed the files since they were read; nothing was done.
 * - `refused`: HAProxy rejected the configuration; nothing was changed.
 * - `failed`: HAProxy did not start with the new configuration, and runs with the previous one.
 * - `unproven`: like `failed`, but it could not be verified that HAProxy runs with the previous configuration.
 */
export type ChangeOutcome =
  | { readonly kind: 'done'; readonly state: RunningState }
  | { readonly kind: 'stale' }
  | { readonly kind: 'refused' | 'failed' | 'unproven'; readonly output: string };

/** Reads the files and HAProxy's state without changing anything. */
export async function readHaproxyState(engine: Engine, container: string): Promise<RunningState> {
  return parseState(parseSections(await runPerl(engine, container, 'look', {})));
}

/** Waits up to four seconds for the first health checks, and then reads the files and HAProxy's state. */
export async function readStateAfterChecks(engine: Engine, container: string): Promise<RunningState> {
  return parseState(parseSections(await runPerl(engine, container, 'checks', {})));
}

/** Applies a change, provided that the files are still as in `seen`. */
export async function applyHaproxyChange(
  engine: Engine,
  container: string,
  seen: RunningState,
  { kind, ...desired }: HaproxyChange,
): Promise<ChangeOutcome> {
  const sections = parseSections(
    await runPerl(engine, container, kind, {
      'seen-configuration': seen.configuration,
      'seen-memory': seen.memory,
      configuration: desired.configuration,
      memory: desired.memory,
      commands: desired.commands.map((command) => `${command}\n`).join(''),
      'certificate-file': desired.certificate?.summary.file ?? '',
      certificate: desired.certificate?.pem ?? '',
    }),
  );
  if (sections.has('stale')) return { kind: 'stale' };
  for (const outcome of ['refused', 'failed', 'unproven'] as const) {
    const output = sections.get(outcome);
    if (output !== undefined) return { kind: outcome, output: output.trim() };
  }
  return { kind: 'done', state: parseState(sections) };
}

/**
 * Looks up the IPv4 addresses of hosts from inside the container. A host that does not exist maps to null. Lookups that
 * take longer than two seconds are omitted, and do not delay the others.
 */
export async function lookUpHosts(
  engine: Engine,
  container: string,
  names: readonly string[],
): Promise<ReadonlyMap<string, string | null>> {
  if (names.length === 0) return new Map();
  const output = await runPerl(engine, container, 'hosts', { names: names.join('\n') });
  const lines = output.toString().matchAll(/^(.+)\t(.*)$/gm);
  return new Map([...lines].map(([, name = '', address = '']) => [name, address === '' ? null : address]));
}

function parseState(sections: ReadonlyMap<string, string>): RunningState {
  const master = parseMaster(sections.get('proc') ?? '');
  const configuration = sections.get('configuration') ?? '';
  const slots = parseSlots(sections.get('state') ?? '', parseServers(configuration));
  return {
    configuration,
    resolvConf: sections.get('resolv.conf') ?? '',
    memory: sections.get('memory') ?? '',
    // After a failed reload, HAProxy 3 does not list the worker that still serves requests as the current worker.
    running: master && slots ? { master, slots } : undefined,
    failedChecks: parseChecks(sections.get('failures') ?? ''),
  };
}

async function runPerl(
  engine: Engine,
  container: string,
  mode: string,
  input: Readonly<Record<string, string>>,
): Promise<Buffer> {
  const stdin = formatSections(input);
  const result = await engine.exec(container, {
    command: ['perl', '-e', SCRIPT, mode],
    ...(stdin !== '' && { stdin }),
  });
  if (result.exitCode !== 0) throw scriptError(container, result);
  return result.stdout;
}

function scriptError(container: string, { exitCode, stdout, stderr }: ExecResult): ZkdError {
  const text = `${stderr.toString()}${stdout.toString()}`.trim();
  const details = { container, exitCode, words: text };
  if (/perl.{0,500}(not found|no such file)/i.test(text)) {
    return new ZkdError(
      'failure',
      `The image of container "${container}" does not contain Perl, which zkd needs to control HAProxy`,
      {
        suggestions: [
          'Use a Debian-based image with --image, such as haproxy:2.6 or zkd/haproxy:2.6 (not an Alpine image)',
        ],
        details,
      },
    );
  }
  const lastLine = text.split('\n').at(-1) ?? '';
  const cause = lastLine === '' ? `the script exited with code ${exitCode}` : lastLine;
  // The reason `no-answer` tells callers that they may try again, because the container may just be stopping.
  return new ZkdError('failure', `zkd cannot control HAProxy in container "${container}": ${cause}`, {
    details: { ...details, reason: 'no-answer' },
  });
}
