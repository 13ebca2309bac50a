/** Plans to create the znodes of an export that are missing at a path. */
import { counterWarnings } from '../../cli/render/znode/counters.js';
import { findWriteShortfall } from '../../cli/shared/shortfalls.js';
import { formatNodeCount } from '../../cli/terminal/node-progress.js';
import { hasCode, hasReason, messageOf, ZkdError } from '../../errors.js';
import { formatCount } from '../../runtime/text/plural.js';
import { cmd, type Advice } from '../../runtime/text/suggestion.js';
import { planMissingImport, readStat, rehearse, Scratch, type MissingImportPlan } from '../../znodes/index.js';
import { checkFileSize, checkUnpackedSize, type ChosenFile } from './chosen-file.js';
import { linesOfWrite } from './lines.js';
import type { Plan, PlanContext } from './plan.js';
import { explainOverride, USE_COMMAND, warnOfRisks } from './risks.js';
import { concludeWrite, writePlan } from './write-plan.js';

const NOT_IMPORTED = 'The file cannot be imported.';

/** Says that nothing is imported if some znodes cannot be written. The command would import the others. */
function explainFailure(error: unknown, command: Advice): unknown {
  if (!(error instanceof ZkdError)) return error;
  if (hasReason(error, 'invalid-export')) return error.with({ message: `${NOT_IMPORTED} ${error.message}` });
  if (!hasCode(error, 'partial')) return explainOverride(error, { command });
  const hasOthers = error.details['created'] !== 0;
  return new ZkdError('refused', `${NOT_IMPORTED} ${messageOf(error.cause)}`, {
    suggestions: hasOthers ? ['To import the other znodes, use the command:', command] : [],
  });
}

/** Returns a warning for each kind of znode in the file that is not written. */
function describeSkipped({ counts: { kept, unchanged, leftOut } }: MissingImportPlan): string[] {
  const warnings: string[] = [];
  // To say how many of them differ would confirm a guess of hidden data.
  const existing = kept + unchanged;
  if (existing > 0) {
    const subject = formatCount(existing, 'znode of the file exists', 'znodes of the file exist');
    warnings.push(`${subject} already, and will not be changed. To overwrite data, ${USE_COMMAND} --mode overwrite`);
  }
  if (leftOut > 0) warnings.push(`${formatCount(leftOut, 'ephemeral znode is', 'ephemeral znodes are')} left out`);
  return warnings;
}

function warnOfUnfinished({ counts: { changed } }: MissingImportPlan, { warn }: PlanContext): void {
  if (changed === 0) return;
  const subject = formatCount(changed, 'existing znode looks', 'existing znodes look');
  warn(`${subject} unfinished, as after an interrupted import. Only the command below finishes such znodes`);
}

/** Returns the shortfall that the preview has predicted, unless somebody has raised the counters since. */
async function recheckCounters(plan: MissingImportPlan, { signal, warn }: PlanContext): Promise<string | undefined> {
  if (!findWriteShortfall(plan.counts.counters)) return undefined;
  const { counters = plan.counts.counters } = await rehearse(plan.wholeFile, { signal });
  for (const warning of counterWarnings(counters, USE_COMMAND)) warn(warning);
  return findWriteShortfall(counters);
}

export async function planFileImport(path: string, file: ChosenFile, context: PlanContext): Promise<Plan> {
  const { session, signal, defer, warn } = context;
  const command = cmd`zkd znode import ${file.name} ${path}`;
  checkFileSize(file, command);
  await checkUnpackedSize(file, command);
  const scratch = new Scratch();
  defer(() => scratch.close());
  const plan = await planMissingImport(session, file.content, path, { scratch, signal }).catch((error: unknown) => {
    throw explainFailure(error, command);
  });
  for (const warning of describeSkipped(plan)) warn(warning);
  warnOfUnfinished(plan, context);
  // A user who selects the parent of a deleted tree may expect the tree to appear below it.
  if (plan.source !== path && plan.changeCount > 0 && (await readStat(session, path)) !== null)
    warn(`This puts the children of "${plan.source}" directly in "${path}". To keep them apart, enter a new path`);
  // Only the dry run of the whole file knows the counters of existing parents, because the plan leaves those out.
  for (const warning of counterWarnings(plan.counts.counters, USE_COMMAND)) warn(warning);
  const { risks } = await rehearse(plan, { counters: 'none', signal });
  warnOfRisks(risks, context);
  const count = plan.changeCount > 0 ? plan.changeCount + plan.parents.length : 0;
  return {
    summary: count > 0 ? `Create ${formatNodeCount(count)}` : 'No znode of the file is missing',
    count,
    lines: count > 0 ? linesOfWrite(plan) : [],
    notes: [`The file was exported from "${plan.source}". The new znodes get its data and its ACLs.`],
    command,
    findRisks: plan.findRisks,
    async apply() {
      warnOfUnfinished(plan, context);
      const written = await writePlan(plan, 'created', context);
      const skippedCount = count - written.count;
      if (skippedCount > 0) warn(`Another client has created ${formatNodeCount(skippedCount)} since the preview`);
      const shortfalls = [findWriteShortfall(written.counters), await recheckCounters(plan, context)];
      return concludeWrite(`Imported to ${path}: ${formatNodeCount(written.count)}`, shortfalls);
    },
  };
}
