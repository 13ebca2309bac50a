import { boolean } from '@oclif/core/flags';
import { SessionCommand } from '../../../cli/base/session-command.js';
import { dryRunFlag, protectionYesFlag } from '../../../cli/flags/common/confirm.js';
import { superUserFlag } from '../../../cli/flags/target/super-user.js';
import { pathArgument } from '../../../cli/flags/znode/znode.js';
import { changeQuota, type QuotaCommandResult } from '../../../cli/shared/change-quota.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import {
  LIMIT_NAMES,
  planQuotaRemoval,
  withQuotaStore,
  type QuotaChange,
  type QuotaLimits,
} from '../../../znodes/index.js';
import { missingOkFlag } from '../../../cli/flags/common/missing-ok.js';
import { joinPath } from '../../../zookeeper/index.js';

const UNLIMITED: QuotaLimits = { count: null, bytes: null, hardCount: null, hardBytes: null };

export default class ZnodeQuotaRm extends SessionCommand<QuotaCommandResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'conflict', 'zookeeper-unavailable', 'denied'];
  static override changes = true;
  static override summary = 'Remove a quota, or some of its limits.';
  static override description = `Removes the limits that you select, or the whole quota if you select none. The znodes are not changed, and do not have to exist.`;
  static override examples = [
    { description: 'Remove the quota', command: '<%= config.bin %> znode quota rm /app' },
    {
      description: 'Remove only the soft limit on the number of znodes',
      command: '<%= config.bin %> znode quota rm /app --count',
    },
  ];
  static override args = pathArgument;
  static override flags = {
    count: boolean({ summary: 'Remove the soft limit on the number of znodes.' }),
    bytes: boolean({ summary: 'Remove the soft limit on the size of the data.' }),
    'hard-count': boolean({ summary: 'Remove the hard limit on the number of znodes.' }),
    'hard-bytes': boolean({ summary: 'Remove the hard limit on the size of the data.' }),
    ...missingOkFlag('the quota'),
    ...dryRunFlag,
    ...protectionYesFlag,
    ...superUserFlag,
  };

  async run(): Promise<QuotaCommandResult> {
    const { args, flags } = await this.parse(ZnodeQuotaRm);
    const { count, bytes, 'hard-count': hardCount, 'hard-bytes': hardBytes } = flags;
    const isSelected = { count, bytes, hardCount, hardBytes };
    const names = LIMIT_NAMES.filter((name) => isSelected[name]);
    const { path } = args;
    return this.sessions.run((session, _, connection) =>
      withQuotaStore(session, async (store) => {
        const plan = (): Promise<QuotaChange> => planQuotaRemoval(store, path, names);
        const change = await this.allowMissingIn({ session, connection }, { reason: 'no-quota' }, plan);
        if (change) return changeQuota(path, change, this.changeOptions, this.output);
        const serverPath = joinPath(store.chroot, path);
        return { path, serverPath, limits: UNLIMITED, usage: null, dryRun: this.isDryRun };
      }),
    );
  }
}
