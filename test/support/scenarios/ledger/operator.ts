/** An operator who runs the commands that zkd advises. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import type { CheckResult, Conclusion } from '../../../../src/operations/doctor/index.js';
import { run } from '../../scenario.js';
import type { Servers } from './servers.js';

const RUN = fileURLToPath(new URL('../../../../bin/run.js', import.meta.url));
const COMMAND_TIMEOUT_MS = 400_000;
export const REFUSED = 12;

export interface Diagnosis {
  readonly conclusion: Conclusion<string>;
  readonly checks: readonly CheckResult<string>[];
}

interface Result {
  readonly exitCode: number | undefined;
  readonly output: string;
}

/** Returns the steps that are commands. The others are prose, or apply only under a condition. */
export const listCommands = ({ conclusion }: Diagnosis): string[] =>
  conclusion.nextSteps.filter((step) => /^(zkd|docker) /.test(step));

/** Returns the names that an output offers for `--choose` or `--from-member`. */
export function listChoices(output: string): string[] {
  const matches = output.matchAll(/--(?:choose|from-member) '?([\w/.@-]*\d[\w/@-]*)/g);
  return [...new Set(Array.from(matches, ([, name = '']) => name))];
}

export class AdviceFollower {
  /** The output of the recoveries that were run. */
  readonly recoveries: string[] = [];
  #folderCount = 0;

  /** `choose` returns the best of the names that zkd offers. */
  constructor(
    private readonly servers: Servers,
    private readonly folder: string,
    private readonly note: (text: string) => void,
    private readonly choose: (names: readonly string[]) => Promise<string>,
  ) {}

  async diagnose(): Promise<Diagnosis> {
    const { exitCode, document, stderr } = await run(['doctor', ...this.servers.target, '--timeout', '30s']);
    if (![0, 10].includes(exitCode)) throw new Error(`The doctor has failed: ${JSON.stringify(document)}\n${stderr}`);
    const diagnosis = document as Diagnosis;
    const { state, summary, causes, nextSteps } = diagnosis.conclusion;
    const problems = diagnosis.checks.filter(({ id, status }) => status === 'fail' || id === 'copies');
    const lines = [
      `$ zkd doctor: exit code ${exitCode}, ${state}: ${summary}`,
      ...causes.map((cause) => `Cause: ${cause}`),
      ...nextSteps.map((step) => `Next: ${step}`),
      ...problems.map(({ id, status, message }) => `${status} ${id}: ${message}`),
    ];
    this.note(lines.join('\n  '));
    return diagnosis;
  }

  /** Runs the commands in a new folder, because zkd does not replace an earlier runbook. */
  async follow(commands: readonly string[]): Promise<void> {
    this.#folderCount += 1;
    mkdirSync(this.#workFolder);
    for (const command of commands) {
      const runbook = /--runbook (\S+)/.exec(command)?.[1];
      if (runbook === undefined && command.startsWith('zkd cluster rescue')) {
        await this.#recover(`${command} --yes`, '--from-member');
        continue;
      }
      const { exitCode } = await this.#execute(command);
      if (runbook !== undefined && exitCode === 0) await this.#recover(`bash ${runbook}`, '--choose');
    }
  }

  get #workFolder(): string {
    return join(this.folder, `advice-${this.#folderCount}`);
  }

  async #recover(command: string, choiceFlag: string): Promise<void> {
    let result = await this.#execute(command);
    const choices = listChoices(result.output);
    if (result.exitCode === REFUSED && choices.length > 0)
      result = await this.#execute(`${command} ${choiceFlag} ${await this.choose(choices)}`);
    this.recoveries.push(result.output);
  }

  /** Runs a line in a shell, and answers the two prompts of a runbook. */
  async #execute(command: string): Promise<Result> {
    const script = `zkd() { "$NODE" "$RUN" "$@"; }; ${command}`;
    const { exitCode, all } = await execa('bash', ['-c', script], {
      cwd: this.#workFolder,
      env: { NODE: process.execPath, RUN, ZKD_CLUSTER: undefined, ZKD_CONNECT: undefined },
      input: 'yes\nyes\n',
      all: true,
      reject: false,
      timeout: COMMAND_TIMEOUT_MS,
    });
    this.note([`$ ${command}: exit code ${exitCode}`, ...all.split('\n').filter(Boolean)].join('\n  '));
    return { exitCode, output: all };
  }
}
