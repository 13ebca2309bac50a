/** One change from its preview to its outcome. It has a session of its own, so it continues if its tab is closed. */
import { messageOf, ZkdError } from '../../errors.js';
import { firstErrorOf, withCleanUp, type Defer } from '../../runtime/async/clean-up.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { formatCount } from '../../runtime/text/plural.js';
import { adaptSuggestions } from '../advice.js';
import type { UiContext } from '../context.js';
import { withoutFilter } from '../secret-filter.js';
import { makePlan, type RequestBody } from './make-plan.js';
import type { AppliedChange, Plan, PlanContext, Preview, PreviewLine } from './plan.js';
import { recheckRisks, reviewRisks } from './risks.js';

const MAX_LINES = 100;
const MAX_FAILURES = 100;
const PLAN_LIFETIME_MS = 600_000;
/** The fields in the details of an error that count what was done, each with its verb. */
const DONE_VERBS = { removed: 'deleted', created: 'created', changed: 'changed' } as const;

export const expiredError = (): ZkdError =>
  new ZkdError('conflict', 'Nothing was changed, because this preview has expired', {
    suggestions: ['Preview the change again'],
  });

async function takeLines({ lines = [] }: Plan): Promise<PreviewLine[]> {
  const taken: PreviewLine[] = [];
  for await (const line of lines) {
    taken.push(line);
    if (taken.length === MAX_LINES) break;
  }
  return taken;
}

/** Says what an incomplete change has done, because its error names only what it has left out. */
function describeDone(details: ZkdError['details']): string[] {
  return Object.entries(DONE_VERBS).flatMap(([field, verb]) => {
    const count = Number(details[field] ?? 0);
    return count > 0 ? [`${formatCount(count, 'other znode was', 'other znodes were')} ${verb}`] : [];
  });
}

function describeFailure(error: unknown, ui: UiContext): Omit<AppliedChange, 'warnings'> {
  const { code, details, suggestions } = error instanceof ZkdError ? error : new ZkdError('failure', messageOf(error));
  const failed = (details['failed'] ?? []) as readonly { readonly message: string }[];
  const failures = failed.slice(0, MAX_FAILURES).map((failure) => failure.message);
  // Advice on repeating a command is meant for the terminal.
  const commands = adaptSuggestions(suggestions.filter((suggestion) => typeof suggestion !== 'string'));
  const message = [messageOf(error), ...(code === 'partial' ? describeDone(details) : [])].join('. ');
  return {
    summary: null,
    problem: { code, message, suggestions: ui.renderSuggestions(commands) },
    failures,
    omittedFailures: Number(details['failedCount'] ?? 0) - failures.length,
  };
}

export class PendingChange {
  readonly preview: Promise<Preview>;
  /** The number of znodes that were changed so far. */
  progress = 0;
  readonly #ui: UiContext;
  readonly #subject: string;
  readonly #cancellation = new AbortController();
  readonly #cleanUps: (() => unknown)[] = [];
  readonly #warnings = new Set<string>();
  #expiry: NodeJS.Timeout | undefined;
  #applyPlan: Plan['apply'] | undefined;
  #outcome: Promise<AppliedChange> | undefined;
  #isRunning = false;

  constructor(request: RequestBody, ui: UiContext) {
    this.#ui = ui;
    this.#subject = String(request['path']);
    this.preview = this.#makePreview(request);
  }

  /** Whether it is being planned, or holds a plan that can be applied. */
  get isWaiting(): boolean {
    return !this.#outcome && !this.#cancellation.signal.aborted;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Applies the plan. Each later call gets the outcome of the first. */
  apply(): Promise<AppliedChange> {
    if (this.#outcome) return this.#outcome;
    if (!this.#applyPlan) throw expiredError();
    this.#outcome = this.#run(this.#applyPlan);
    return this.#outcome;
  }

  /** Drops the plan, unless it is already being applied. */
  async discard(): Promise<void> {
    if (this.#outcome) return;
    this.#cancellation.abort(expiredError());
    this.#applyPlan = undefined;
    await this.preview.catch(ignoreError('The browser gets this error in the response to its preview request'));
    await this.#release();
  }

  async #makePreview(request: RequestBody): Promise<Preview> {
    const ui = this.#ui;
    const signal = AbortSignal.any([this.#cancellation.signal, ui.stopSignal]);
    const defer: Defer = (cleanUp) => void this.#cleanUps.push(cleanUp);
    const warn = (text: string): void => void this.#warnings.add(text);
    const onProgress = (nodes: number): void => {
      this.progress = nodes;
    };
    try {
      const connected = await ui.connect();
      // A copy needs the real data. Each planner is responsible for what its preview shows.
      const session = withoutFilter(connected.session);
      defer(() => session.close());
      const context: PlanContext = { ...connected, session, ui, signal, defer, warn, onProgress };
      const plan = await makePlan(request, context);
      await reviewRisks(plan, context);
      const preview = await this.#describe(plan);
      signal.throwIfAborted();
      this.#applyPlan = async () => {
        await recheckRisks(plan, context);
        return plan.apply();
      };
      this.#expiry = setTimeout(() => void this.discard(), PLAN_LIFETIME_MS).unref();
      return preview;
    } catch (error) {
      this.#cancellation.abort();
      await this.#release();
      throw error;
    }
  }

  async #describe(plan: Plan): Promise<Preview> {
    const { summary, count, lineCount = count, diff } = plan;
    const notes = [...(plan.notes ?? []), ...(plan.commandNotes ?? [])];
    const lines = await takeLines(plan);
    const [command = ''] = this.#ui.renderSuggestions([plan.command]);
    const omittedLines = lineCount - lines.length;
    return { summary, count, lines, omittedLines, diff, notes, command, warnings: this.#takeWarnings() };
  }

  #takeWarnings(): string[] {
    const warnings = [...this.#warnings];
    this.#warnings.clear();
    return warnings;
  }

  async #run(applyPlan: Plan['apply']): Promise<AppliedChange> {
    clearTimeout(this.#expiry);
    this.#isRunning = true;
    const outcome = await applyPlan().then(
      (summary) => ({ summary, problem: null, failures: [], omittedFailures: 0 }),
      (error: unknown) => describeFailure(firstErrorOf(error), this.#ui),
    );
    const warnings = this.#takeWarnings();
    this.#ui.report(`${this.#subject}: ${outcome.problem?.message ?? outcome.summary}`);
    // After Ctrl-C, only the terminal can say what the change has left behind.
    if (outcome.problem && warnings.length > 0)
      for (const line of [...warnings, (await this.preview).command]) this.#ui.report(line);
    await this.#release();
    this.#isRunning = false;
    return { ...outcome, warnings };
  }

  async #release(): Promise<void> {
    clearTimeout(this.#expiry);
    this.#applyPlan = undefined;
    await withCleanUp(async (defer) => {
      for (const cleanUp of this.#cleanUps.splice(0)) defer(cleanUp);
    }).catch(ignoreError('A failed clean-up does not change the outcome'));
  }
}
