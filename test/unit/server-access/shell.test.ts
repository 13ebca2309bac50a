import { expect, it } from 'vitest';
import { ContainerShell } from '../../../src/server-access/shell.js';
import { FakeExec, type FakeCommand } from '../../fakes/fake-exec.js';

const open = (command: FakeCommand, signal = new AbortController().signal): Promise<ContainerShell> =>
  ContainerShell.open({ attachExec: async (_, options) => new FakeExec(options, command) }, 'x', signal);

async function outputOf(shell: ContainerShell, command: string): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of shell.run(command)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

it.each([1, 31, 32, 33, 100])(
  'separates the output of each command when it arrives in parts of %d bytes',
  async (size) => {
    const shell = await open(async ({ input, write }) => {
      for await (const text of input) {
        const [command = '', end = ''] = text.toString().slice(0, -1).split('\nprintf ');
        const output = command.repeat(50) + end;
        for (let at = 0; at < output.length; at += size) await write(output.slice(at, at + size));
      }
      return 0;
    });
    expect(await outputOf(shell, 'one')).toBe('one'.repeat(50));
    for await (const chunk of shell.run('left alone')) if (chunk.length > 0) break;
    expect(await outputOf(shell, 'two')).toBe('two'.repeat(50));
    expect(await outputOf(shell, '')).toBe('');
  },
);

it('fails if the shell exits, or when it is interrupted', async () => {
  const ended = await open(() => 127);
  await expect(outputOf(ended, 'ls')).rejects.toMatchObject({ code: 'failure' });
  const interruption = new AbortController();
  const silent = outputOf(await open(() => new Promise(() => undefined), interruption.signal), 'ls');
  interruption.abort(new Error('interrupted'));
  await expect(silent).rejects.toThrow('interrupted');
});
