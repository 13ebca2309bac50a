import { boolean } from '@oclif/core/flags';
import { SessionCommand } from '../../cli/base/session-command.js';
import { adminFlag } from '../../cli/flags/session.js';
import { optionalPathArgument } from '../../cli/flags/znode.js';
import { NO_LOCKS } from '../../cli/render/empty-list.js';
import type { ExitCodeName } from '../../exit-codes.js';
import { loadInspection, type LockState } from '../../recipes/index.js';

interface SingleLockResult {
  readonly lock: LockState;
  /** Other locks that use the same path with a different recipe; absent if there are none. */
  readonly others?: readonly LockState[];
}

interface AllLocksResult {
  readonly locks: readonly LockState[];
}

type InspectResult = SingleLockResult | AllLocksResult;

export default class LockInspect extends SessionCommand<InspectResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'zookeeper-unavailable',
    'partial',
    'negative',
    'denied',
  ];
  static override summary = 'Show who holds a lock and who waits for it.';
  static override description = `Understands the locks of Curator, kazoo, go-zookeeper and ZooKeeper's own recipes, including read-write locks and semaphores. For each contender it shows its position in the queue, whom it waits for, since when, its session and its owner.
To find the owner, zkd asks every member who is connected, and the container engine which container has that address. The output says how certain this is: exact (the container had the address when the connection was made), shared-namespace (several containers share the address), gateway (the host, or anybody who uses a published port), declared (the client says so itself) or unknown.
The exit code is 0 whether the lock is held or not. With --check it is 10 if the lock is held. Without a path, all locks are shown; the JSON document and exit code 9 are then those of "lock ls", and --check asks whether any is held.`;
  static override examples = [
    { description: 'Show who holds a lock', command: '<%= config.bin %> lock inspect /locks/migrate' },
    {
      description: 'Print the container of the holder, for a script',
      command: "<%= config.bin %> lock inspect /locks/migrate --json | jq -r '.lock.holders[].owner.container.name'",
    },
    { description: 'Show all locks with their queues', command: '<%= config.bin %> lock inspect' },
    { description: 'Check whether the lock is free', command: '<%= config.bin %> lock inspect /locks/migrate --check' },
  ];
  static override args = optionalPathArgument;
  static override flags = {
    ...adminFlag,
    check: boolean({ env: 'ZKD_CHECK', summary: 'End with exit code 10 if the lock is held.' }),
  };

  async run(): Promise<InspectResult> {
    const { args, flags } = await this.parse(LockInspect);
    const result = await this.withLookup(flags, async (lookup): Promise<InspectResult> => {
      const { reportLock, reportLocks } = await loadInspection();
      return args.path === undefined ? { locks: await reportLocks(lookup, '/') } : reportLock(lookup, args.path);
    });
    const selectedLocks = 'locks' in result ? result.locks : [result.lock];
    const others = 'locks' in result ? [] : (result.others ?? []);
    if (flags.check && selectedLocks.some(({ held }) => held)) this.setExitCode('negative');
    if (this.jsonEnabled()) return result;
    const { renderLock } = await import('../../cli/render/contender.js');
    for (const state of [...selectedLocks, ...others]) this.printReport(renderLock(state, this.style.stdout));
    this.explainIfEmpty(selectedLocks, NO_LOCKS);
    return result;
  }
}
