import { SessionCommand } from '../../cli/base/session-command.js';
import { outputFlag } from '../../cli/flags/output.js';
import { adminFlag } from '../../cli/flags/session.js';
import { rootArgument } from '../../cli/flags/znode.js';
import { NO_LOCKS } from '../../cli/render/empty-list.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadInspection, type LockState } from '../../recipes/index.js';

interface LsResult {
  readonly locks: readonly LockState[];
}

export default class LockLs extends SessionCommand<LsResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'partial', 'denied'];
  static override summary = 'List the locks below a path and their holders.';
  static override description = `Lists every lock that somebody holds or waits for; other locks are not listed. zkd recognises locks by the names of their znodes. Some recipes use the same names for locks and elections: these are listed by "leader ls", too. The exit code is 9 if some znodes cannot be read.`;
  static override examples = [
    { description: 'List all locks', command: '<%= config.bin %> lock ls' },
    { description: 'List the locks below a path, for a script', command: '<%= config.bin %> lock ls /locks --json' },
  ];
  static override args = rootArgument;
  static override flags = { ...adminFlag, ...outputFlag };

  async run(): Promise<LsResult> {
    const { args, flags } = await this.parse(LockLs);
    const locks = await this.withLookup(flags, async (lookup) =>
      (await loadInspection()).reportLocks(lookup, args.path),
    );
    const result = { locks };
    if (this.jsonEnabled()) return result;
    const { lockList } = await import('../../cli/render/lock-list.js');
    const style = this.style.stdout;
    await this.printList(locks, result, lockList(style), flags.output);
    this.explainIfEmpty(locks, NO_LOCKS);
    return result;
  }
}
