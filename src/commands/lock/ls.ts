import { SessionCommand } from '../../cli/base/session-command.js';
import { outputFlag } from '../../cli/flags/common/output.js';
import { adminFlag } from '../../cli/flags/target/session.js';
import { rootArgument } from '../../cli/flags/znode/znode.js';
import { NO_LOCKS } from '../../cli/render/common/empty-list.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadInspection, type LockState } from '../../services/recipes/index.js';

interface LsResult {
  readonly locks: readonly LockState[];
}

export default class LockLs extends SessionCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'List locks and their holders.';
  static override description = `Searches the tree below PATH for locks that a client holds or waits for.
zkd recognises a lock by the names of its znodes. Some recipes use the same names for elections, so "zkd leader ls" may list the same path.`;
  static override examples = [
    { description: 'List all locks', command: '<%= config.bin %> lock ls' },
    { description: 'List the locks below /locks as JSON', command: '<%= config.bin %> lock ls /locks --json' },
  ];
  static override args = rootArgument;
  static override flags = { ...adminFlag, ...outputFlag };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(LockLs);
    const locks = await this.lookups.run(async (lookup) => (await loadInspection()).reportLocks(lookup, args.path));
    const result = { locks };
    if (this.output.isJson) return result;
    const { lockList } = await import('../../cli/render/sessions/lock-list.js');
    const style = this.output.style.stdout;
    await this.output.printList(locks, result, lockList(style), flags.output);
    this.output.explainIfEmpty(locks, NO_LOCKS);
    return result;
  }
}
