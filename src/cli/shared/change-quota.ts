/** Applies and reports the change of `znode quota set` and `znode quota rm`. */
import { executeChange, type ChangeOptions } from '../../runtime/change.js';
import type { QuotaChange, QuotaLimits, QuotaUsage } from '../../znodes/index.js';
import type { Output } from '../output/output.js';
import { describeLimits } from '../render/znode/quota.js';

export interface QuotaCommandResult {
  readonly path: string;
  /** The path including the chroot. */
  readonly serverPath: string;
  /** The limits after the change. */
  readonly limits: QuotaLimits;
  /** Null in a dry run, and if the quota was removed. */
  readonly usage: QuotaUsage | null;
  readonly dryRun: boolean;
}

export async function changeQuota(
  path: string,
  change: QuotaChange,
  options: ChangeOptions,
  output: Output,
): Promise<QuotaCommandResult> {
  const { serverPath, limits } = change;
  const { dryRun } = options;
  const usage = await executeChange({ preview: () => null, apply: () => change.apply() }, options);
  output.summarize(describeLimits(path, limits, dryRun));
  return { path, serverPath, limits, usage, dryRun };
}
