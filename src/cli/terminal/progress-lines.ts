/**
 * The two formats of progress output without a terminal: a short summary, and a verbose form that shows every step.
 * Pure.
 */
import type { StepSummary } from '../../runtime/step-observer.js';
import { capitalize } from '../../runtime/text/plural.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';

export interface LoggedStep extends StepSummary {
  readonly name: string;
  readonly elapsedMs: number;
  readonly note: string;
}

/** Formats the line for each event of a step. A method returns undefined if its event prints nothing. */
export interface ProgressLines {
  started(step: LoggedStep): string | undefined;
  running(step: LoggedStep): string;
  done(step: LoggedStep): string | undefined;
  failed(step: LoggedStep): string | undefined;
}

/** Prints a line at the start and at the end of every step. */
export const VERBOSE_LINES: ProgressLines = {
  started: ({ name }) => `${name} ...`,
  running: (step) => `${step.name}: still running ${formatDetails(step)}`,
  done: (step) => `${step.name}: done ${formatDetails(step)}`,
  failed: (step) => `${step.name}: failed ${formatDetails(step)}`,
};

/** Prints one line for each step or group of steps, and a second one only for a failure or a long wait. */
export function summaryLines(): ProgressLines {
  const startedGroups = new Set<string>();
  return {
    started(step) {
      const { group } = step;
      if (group !== undefined) {
        if (startedGroups.has(group)) return undefined;
        startedGroups.add(group);
      }
      return `${capitalize(asActivity(group ?? titleOf(step)))} ...`;
    },
    running: (step) => `Still ${asActivity(withoutDetails(titleOf(step)))} ${formatDetails(step)}`,
    done: () => undefined,
    failed(step) {
      if (step.isOptional) return undefined;
      return `Failed while ${asActivity(titleOf(step))} ${formatDetails(step)}`;
    },
  };
}

const titleOf = ({ title, name }: LoggedStep): string => title ?? name;

/** Removes what follows a colon, such as a list of changes. The step's first line has already shown it. */
const withoutDetails = (title: string): string => title.replace(/: .*/s, '');

const formatDetails = ({ elapsedMs, note }: LoggedStep): string =>
  `(${formatDurationMs(elapsedMs)})${note ? `: ${note}` : ''}`;

/** The verbs that double their last letter before "ing". */
const DOUBLING_VERBS = ['cut', 'get', 'put', 'run', 'set', 'stop'];

/** Turns the imperative at the start of a step into its "-ing" form: `create network` becomes `creating network`. */
function asActivity(step: string): string {
  return step.replace(/^[a-z]+/i, (word) => {
    const verb = word.toLowerCase();
    const stem = DOUBLING_VERBS.includes(verb) ? verb + verb.slice(-1) : verb.replace(/e$/, '');
    return `${stem}ing`;
  });
}
