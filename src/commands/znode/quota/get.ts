import { SessionCommand } from '../../../cli/base/session-command.js';
import { outputFlag } from '../../../cli/flags/common/output.js';
import { superUserFlag } from '../../../cli/flags/target/super-user.js';
import { znodePath } from '../../../cli/flags/znode/znode.js';
import { quotaList } from '../../../cli/render/znode/quota.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { listQuotas, noQuotaError, withQuotaStore, type Quota } from '../../../znodes/index.js';

interface QuotaGetResult {
  readonly quotas: readonly Quota[];
}

export default class ZnodeQuotaGet extends SessionCommand<QuotaGetResult> {
  static override exits: readonly ExitCodeName[] = ['not-found', 'zookeeper-unavailable', 'denied'];
  static override summary = 'Show quotas with their limits and usage.';
  static override description = `Shows the quotas on PATH, above it and below it, and exits with 3 if it finds none. The usage includes the znode that has the quota.`;
  static override examples = [
    { description: 'List all quotas', command: '<%= config.bin %> znode quota get' },
    { description: 'Show the quota of one tree', command: '<%= config.bin %> znode quota get /app' },
  ];
  static override args = {
    path: znodePath({ description: 'Path of the znode. Omit it to list all quotas.', ignoreStdin: true }),
  };
  static override flags = { ...outputFlag, ...superUserFlag };

  async run(): Promise<QuotaGetResult> {
    const { args, flags } = await this.parse(ZnodeQuotaGet);
    const quotas = await this.sessions.run((session) =>
      withQuotaStore(session, (store) => listQuotas(store, args.path ?? '/')),
    );
    if (quotas.length === 0 && args.path !== undefined) throw noQuotaError(args.path);
    await this.output.printList(quotas, { quotas }, quotaList, flags.output);
    if (quotas.length === 0 && !this.output.isJson) this.output.printInfo('There are no quotas.');
    return { quotas };
  }
}
