import { pathArgument } from '../../cli/flags/znode.js';
import { WatchHolderCommand } from '../../cli/base/watch-holder-command.js';
import type { ExitCodeName } from '../../exit-codes.js';

export default class LockWatch extends WatchHolderCommand {
  static override exits: readonly ExitCodeName[] = ['zookeeper-unavailable', 'denied'];
  static override summary = 'Report each change of the holder of a lock.';
  static override description = `Prints who holds the lock now, and then a line each time the lock is acquired or released, until Ctrl-C (exit code 130). With --json each line is a document: {"type": "acquired|released", "time", "path", "holder"}. If the path does not exist yet, the command waits for it. If several changes happen quickly or while the connection is lost, only their result is reported. If the session ends and no new one can be opened, the exit code is 6.`;
  static override examples = [
    { description: 'Watch who holds a lock', command: '<%= config.bin %> lock watch /locks/migrate' },
    { description: 'Watch it in a script', command: '<%= config.bin %> lock watch /locks/migrate --json' },
  ];
  static override args = pathArgument;

  async run(): Promise<Record<string, never>> {
    const { args, flags } = await this.parse(LockWatch);
    return this.watch(flags, args.path, {
      topic: 'lock',
      labels: { acquired: 'held by    ', released: 'released by' },
    });
  }
}
