/** Shows what a change will do, and what it has done. */
import { escapeLine } from '../../../runtime/text/encode-text.js';
import type { AppliedChange, Preview } from '../../changes/plan.js';
import { Alert, Command } from '../components.js';
import { ValueDiff } from './value-diff.js';

const TONES = { '+': 'good', '-': 'bad', '~': 'warn' } as const;

const Warnings = ({ texts }: { readonly texts: readonly string[] }) => (
  <>
    {texts.map((text) => (
      <p class="notice warn">{text}</p>
    ))}
  </>
);

const Omitted = ({ count }: { readonly count: number }) =>
  count > 0 ? <li class="faint">and {count.toLocaleString('en')} more</li> : null;

/** The warnings come first, because the user can apply a long plan without scrolling to its end. */
export function ChangePreview({ preview }: { readonly preview: Preview }) {
  const { summary, count, lines, omittedLines, diff, warnings, notes, command } = preview;
  return (
    <>
      <p role="status">
        <b>{summary}</b>
      </p>
      <Warnings texts={warnings} />
      {lines.length > 0 && (
        <ul class="plan" tabIndex={0} aria-label="Plan">
          {lines.map(({ sign, text }) => (
            <li>
              <b class={TONES[sign]}>{sign}</b> {escapeLine(text)}
            </li>
          ))}
          <Omitted count={omittedLines} />
        </ul>
      )}
      {diff && <ValueDiff {...diff} />}
      {count > 0 && notes.length > 0 && <p class="faint">{notes.join(' ')}</p>}
      {(count > 0 || warnings.length > 0) && <Command text={command} />}
    </>
  );
}

/** Shows the command only with warnings, which may refer to it. */
export function ChangeOutcome({ outcome, command }: { readonly outcome: AppliedChange; readonly command: string }) {
  const { summary, problem, failures, omittedFailures, warnings } = outcome;
  return (
    <>
      {summary !== null && (
        <p class="notice good" role="status">
          {escapeLine(summary)}
        </p>
      )}
      {problem && <Alert {...problem} />}
      {failures.length > 0 && (
        <ul class="plan" tabIndex={0} aria-label="Znodes that were left alone">
          {failures.map((text) => (
            <li>{escapeLine(text)}</li>
          ))}
          <Omitted count={omittedFailures} />
        </ul>
      )}
      <Warnings texts={warnings} />
      {warnings.length > 0 && <Command text={command} />}
    </>
  );
}
