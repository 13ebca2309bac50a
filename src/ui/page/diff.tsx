/** Shows the difference between two texts. Signs and underlines mark the changes, so that colour is not needed. */
import { useMemo } from 'preact/hooks';
import { escapeCharacter, escapeLine } from '../../runtime/text/encode-text.js';
import { formatCount } from '../../runtime/text/plural.js';
import { useTruncatedList } from './components.js';
import { compareTexts, type DiffLine, type DiffRow, type Segment } from './diff-rows.js';

const INITIAL_ROWS = 200;
/** A longer segment is shown only with its start and its end. */
const MAX_UNCHANGED_CHARACTERS = 240;
const MAX_CHANGED_CHARACTERS = 4000;
const SIGNS = { unchanged: '', removed: '−', added: '+' };

/** Makes invisible characters visible. A line ending is shown only if it is what has changed. */
function toVisibleText({ text, isChanged }: Segment): string {
  const withEndings = isChanged ? text.replaceAll('\r', '␍').replace('\n', '↵') : text.replace(/\r?\n$/, '');
  return escapeLine(withEndings).replace(/[\u200B\uFEFF]/g, escapeCharacter);
}

function Shortened({ text, limit }: { readonly text: string; readonly limit: number }) {
  if (text.length <= limit * 1.5) return <>{text}</>;
  return (
    <>
      {text.slice(0, limit / 2)}
      <span class="omitted">{(text.length - limit).toLocaleString('en')} more characters</span>
      {text.slice(-limit / 2)}
    </>
  );
}

function Line({ kind, number, segments }: DiffLine) {
  const Mark = kind === 'added' ? 'ins' : 'del';
  const isNewOrGone = kind !== 'unchanged' && segments.length === 1;
  const unchangedLimit = isNewOrGone ? MAX_CHANGED_CHARACTERS : MAX_UNCHANGED_CHARACTERS;
  const renderSegment = (segment: Segment) =>
    segment.isChanged ? (
      <Mark>
        <Shortened text={toVisibleText(segment)} limit={MAX_CHANGED_CHARACTERS} />
      </Mark>
    ) : (
      <Shortened text={toVisibleText(segment)} limit={unchangedLimit} />
    );
  return (
    <div class={`diff-line ${kind}`}>
      <span class="diff-number">{number}</span>
      <span class="diff-sign">{SIGNS[kind]}</span>
      <span class="diff-text">{segments.map(renderSegment)}</span>
    </div>
  );
}

const renderRow = (row: DiffRow) =>
  row.kind === 'gap' ? <div class="diff-gap">{formatCount(row.count, 'unchanged line')}</div> : <Line {...row} />;

export function Diff({ before, after }: { readonly before: string; readonly after: string }) {
  const { rows, isMinimal } = useMemo(() => compareTexts(before, after), [before, after]);
  const [visible, moreButton] = useTruncatedList(rows, INITIAL_ROWS);
  const countLines = (kind: DiffRow['kind']): number => rows.filter((row) => row.kind === kind).length;
  if (before === after) return <p class="faint">The texts are identical.</p>;
  return (
    <div class="diff" role="group" aria-label="Changes" tabIndex={0}>
      <div class="diff-gap">
        {formatCount(countLines('removed'), 'line')} removed, {formatCount(countLines('added'), 'line')} added
        {!isMinimal && '. There are too many changes to match the lines, so some of these may be unchanged.'}
      </div>
      {visible.map(renderRow)}
      {moreButton}
    </div>
  );
}
