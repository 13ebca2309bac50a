import { describe, expect, it } from 'vitest';
import { chooseAttachment } from '../../../src/cli/terminal/attach.js';
import { ownExitBase } from '../../../src/cli/flags/common/child.js';
import { fakePorts } from '../../support/run-command.js';

describe('the base of zkd’s own exit codes', () => {
  it.each([
    [[], {}, 0],
    [['--own-exit-base', '100'], {}, 100],
    [['--own-exit-base=100', '--json'], {}, 100],
    [['--own-exit-base', '1', '--own-exit-base=2'], {}, 2],
    [[], { ZKD_OWN_EXIT_BASE: '50' }, 50],
    [['--own-exit-base', '100'], { ZKD_OWN_EXIT_BASE: '50' }, 100],
    [['--own-exit-base'], {}, 0],
    [['--own-exit-base', 'x'], {}, 0],
    [['--own-exit-base', '113'], {}, 0],
    [['--own-exit-base', '-1'], {}, 0],
    [['--own-exit-base', '1.5'], {}, 0],
  ])('of %j and %j is %i', (argv, env, base) => expect(ownExitBase(argv, env)).toBe(base));
});

describe('the attachment of a command', () => {
  const streams = (tty: boolean) =>
    fakePorts(new Error('no engine'), { tty }).ports as Required<ReturnType<typeof fakePorts>['ports']>;

  it('has a terminal if stdin and stdout are terminals, and input if stdin is not one', () => {
    const requested = { tty: undefined, input: false };
    expect(chooseAttachment(requested, streams(true))).toEqual({ isTerminal: true, hasInput: true });
    expect(chooseAttachment(requested, streams(false))).toEqual({ isTerminal: false, hasInput: true });
    const piped = { ...streams(true), stdout: streams(false).stdout };
    expect(chooseAttachment(requested, piped)).toEqual({ isTerminal: false, hasInput: false });
    expect(chooseAttachment({ ...requested, input: true }, piped)).toEqual({ isTerminal: false, hasInput: true });
  });
});
