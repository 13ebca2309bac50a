import { custom } from '@oclif/core/flags';
import { SessionCommand } from '../../../cli/base/session-command.js';
import { dryRunFlag, protectionYesFlag } from '../../../cli/flags/common/confirm.js';
import { superUserFlag } from '../../../cli/flags/target/super-user.js';
import { pathArgument } from '../../../cli/flags/znode/znode.js';
import { describeLimits, ENFORCEMENT_NOTE, exceededLimitWarnings } from '../../../cli/render/znode/quota.js';
import { changeQuota, type QuotaCommandResult } from '../../../cli/shared/change-quota.js';
import { findServingEnsemble } from '../../../cli/target/find-ensemble.js';
import { enforcesQuotas } from '../../../cluster/index.js';
import { ZkdError } from '../../../errors.js';
import type { ExitCodeName } from '../../../exit-codes.js';
import { GIB } from '../../../runtime/bytes.js';
import { parseBytes, parseWholeNumber } from '../../../runtime/text/quantities.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { planQuotaUpdate, withQuotaStore } from '../../../znodes/index.js';

/** Servers before 3.7 read the count as a 32-bit number. */
const MAX_COUNT = 2 ** 31 - 1;
const MAX_BYTES = 1024 * GIB;

const countFlag = custom<number>({
  helpValue: 'N',
  parse: async (input) => parseWholeNumber(input, 'Count', 1, MAX_COUNT),
});
const sizeFlag = custom<number>({ helpValue: 'SIZE', parse: async (input) => parseBytes(input, 'Size', 0, MAX_BYTES) });

function notEnforcedError(cluster: string): ZkdError {
  return new ZkdError(
    'refused',
    `Ensemble "${cluster}" does not enforce quotas, so a hard limit would reject no write`,
    {
      suggestions: [cmd`zkd cluster up ${cluster} --set enforceQuota=true`],
      details: { cluster },
    },
  );
}

export default class ZnodeQuotaSet extends SessionCommand<QuotaCommandResult> {
  static override exits: readonly ExitCodeName[] = [
    'not-found',
    'conflict',
    'zookeeper-unavailable',
    'denied',
    'refused',
  ];
  static override changes = true;
  static override summary = 'Limit the number of znodes or the size of the data in a tree.';
  static override description = `Sets the limits that you pass, and keeps the others. Above a hard limit, the servers reject writes. Above a soft limit, they only log a warning.
Quotas have no effect unless the servers run with enforceQuota=true. It is off by default, and zkd refuses a hard limit on a managed ensemble without it.`;
  static override examples = [
    {
      description: 'Reject writes above 5000 znodes',
      command: '<%= config.bin %> znode quota set /app --hard-count 5000',
    },
    {
      description: 'Log a warning above 1000 znodes, and reject writes above 10 MB',
      command: '<%= config.bin %> znode quota set /app --count 1000 --hard-bytes 10m',
    },
  ];
  static override args = pathArgument;
  static override flags = {
    count: countFlag({ summary: 'Soft limit on the number of znodes, including PATH.' }),
    bytes: sizeFlag({ summary: 'Soft limit on the size of the data, such as 500k or 10m.' }),
    'hard-count': countFlag({ summary: 'Hard limit on the number of znodes. Overrides --count.' }),
    'hard-bytes': sizeFlag({ summary: 'Hard limit on the size of the data. Overrides --bytes.' }),
    ...dryRunFlag,
    ...protectionYesFlag,
    ...superUserFlag,
  };

  async run(): Promise<QuotaCommandResult> {
    const { args, flags } = await this.parse(ZnodeQuotaSet);
    const { count, bytes, 'hard-count': hardCount, 'hard-bytes': hardBytes } = flags;
    const changes = { count, bytes, hardCount, hardBytes };
    if (Object.values(changes).every((limit) => limit === undefined))
      throw new ZkdError('usage', 'A quota requires a limit: use --count, --bytes, --hard-count or --hard-bytes');
    const ensemble = await this.#findEnsemble();
    const isHard = hardCount !== undefined || hardBytes !== undefined;
    const result = await this.sessions.run((session) =>
      withQuotaStore(session, async (store) => {
        const change = await planQuotaUpdate(store, args.path, changes);
        if (isHard && ensemble?.isEnforcing === false) {
          if (this.isDryRun) this.output.summarize(describeLimits(args.path, change.limits, true));
          throw notEnforcedError(ensemble.name);
        }
        return changeQuota(args.path, change, this.changeOptions, this.output);
      }),
    );
    for (const warning of exceededLimitWarnings(result.limits, result.usage)) this.output.printWarning(warning);
    if (!ensemble?.isEnforcing) this.output.printInfo(ENFORCEMENT_NOTE);
    return result;
  }

  /** Returns the managed ensemble behind the target. Other servers do not report whether they enforce quotas. */
  async #findEnsemble(): Promise<{ readonly name: string; readonly isEnforcing: boolean | undefined } | undefined> {
    const name = await findServingEnsemble(await this.targets.first(), this.targets.context);
    return name === undefined ? undefined : { name, isEnforcing: await enforcesQuotas(await this.engine(), name) };
  }
}
