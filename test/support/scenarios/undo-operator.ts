/** An operator who undoes an accident with the commands that zkd prints, exactly as they are printed. */
import { expect } from 'vitest';
import type { ExampleRunner } from './help-examples.js';

const FOLLOW_UPS = /^To make \w+ notice the undo:$/m;

export const listRestores = (output: string): string[] => output.match(/zkd znode restore .*/g) ?? [];

export class UndoOperator {
  constructor(private readonly runner: ExampleRunner) {}

  /** Runs a line, expects it to exit with 0, and returns all its output. */
  async run(line: string): Promise<string> {
    const { exitCode, output } = await this.runner.type(line);
    expect(exitCode, `${line}\n${output}`).toBe(0);
    return output;
  }

  readHistory(path: string): Promise<string> {
    return this.run(`zkd znode history ${path} --recursive --since 1h`);
  }

  /** Returns the first restore of this kind that the history of a tree suggests. */
  async findUndo(path: string, kind: RegExp): Promise<string> {
    const history = await this.readHistory(path);
    const [line] = listRestores(kind.exec(history)?.[0] ?? '');
    return line ?? expect.unreachable(history);
  }

  /** Runs that restore, and returns its output. */
  async undo(path: string, kind: RegExp, flags = '--yes'): Promise<string> {
    return this.run(`${await this.findUndo(path, kind)} ${flags}`);
  }

  /** Runs the commands with which the output of an undo ends, and returns their number. */
  async followUp(output: string): Promise<number> {
    const [, steps = ''] = output.split(FOLLOW_UPS);
    const commands = steps.match(/(?<=^ {4})\S.*/gm) ?? [];
    for (const command of commands) await this.run(command);
    return commands.length;
  }
}

/** These match the suggestions of `znode history`, each with its command. */
export const DELETION = /deleted \d+ znodes.*\n.*/;
export const RUN = /writes in a row.*\n.*/;
export const DATA_CHANGE = /last change of data.*\n.*/;
export const ACL_CHANGE = /last change of ACLs.*\n.*/;
