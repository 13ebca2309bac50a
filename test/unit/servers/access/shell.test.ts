import { Readable } from 'node:stream';
import { expect, it, vi } from 'vitest';
import { ContainerAccess, requireAvailable } from '../../../../src/servers/access/index.js';
import { Shell } from '../../../../src/servers/access/shell.js';
import { FakeEngine } from '../../../fakes/fake-engine.js';
import type { FakeCommand } from '../../../fakes/fake-exec.js';

async function open(command: FakeCommand, signal = new AbortController().signal): Promise<Shell> {
  const engine = new FakeEngine();
  engine.addImage('zookeeper');
  engine.onAttach = () => command;
  const id = await engine.createContainer({ name: 'zoo', image: 'zookeeper' });
  await engine.startContainer(id);
  return requireAvailable(await new ContainerAccess(engine, id).openShell({ signal, defer: () => undefined }));
}

it.each([1, 31, 32, 33, 100])(
  'separates the output of each command when it arrives in parts of %d bytes',
  async (size) => {
    const shell = await open(async ({ input, write }) => {
      for await (const text of input) {
        const [command = '', end = ''] = text.toString().slice(2, -1).split('\n}; printf ');
        const output = command.repeat(50) + end;
        for (let at = 0; at < output.length; at += size) await write(output.slice(at, at + size));
      }
      return 0;
    });
    expect(await shell.readText('one')).toBe('one'.repeat(50));
    for await (const chunk of shell.run('left alone')) if (chunk.length > 0) break;
    expect(await shell.readText('two')).toBe('two'.repeat(50));
    expect(await shell.readText('')).toBe('');
  },
);

it('fails if the shell exits, or when it is interrupted', async () => {
  const ended = await open(() => 127);
  await expect(ended.readText('ls')).rejects.toMatchObject({ code: 'failure' });
  const interruption = new AbortController();
  const silent = (await open(() => new Promise(() => undefined), interruption.signal)).readText('ls');
  interruption.abort(new Error('interrupted'));
  await expect(silent).rejects.toThrow('interrupted');
});

it('closes a shell that opens after the interruption, and runs no command in it', async () => {
  const shellProcess = { description: 'the shell', stdout: Readable.from([]), write: vi.fn(), close: vi.fn() };
  const signal = AbortSignal.abort(new Error('interrupted'));
  const shell = new Shell(shellProcess, { signal, defer: () => undefined });
  expect(shellProcess.close).toHaveBeenCalledOnce();
  await expect(shell.readText('ls')).rejects.toThrow('interrupted');
  expect(shellProcess.write).not.toHaveBeenCalled();
});
