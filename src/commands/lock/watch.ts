import { lockPathArgument } from '../../cli/flags/znode/znode.js';
import { WatchHolderCommand } from '../../cli/base/watch-holder-command.js';
import type { ExitCodeName } from '../../exit-codes.js';

export default class LockWatch extends WatchHolderCommand {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied'];
  static override summary = 'Watch who holds a lock.';
  static override description = `Prints the current holder, and then a line each time the lock is acquired or released, until you press Ctrl-C. PATH does not have to exist yet.
If the lock changes hands quickly, or while zkd is disconnected, only the result is reported.`;
  static override examples = [
    { description: 'Watch a lock', command: '<%= config.bin %> lock watch /locks/migrate' },
    {
      description: 'Print each change as a line of JSON',
      command: '<%= config.bin %> lock watch /locks/migrate --json',
    },
  ];
  static override args = lockPathArgument;

  async run(): Promise<Record<string, never>> {
    const { args, flags } = await this.parse(LockWatch);
    return this.watch(flags, args.path, {
      topic: 'lock',
      labels: { acquired: 'held by    ', released: 'released by' },
    });
  }
}
