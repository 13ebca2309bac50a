/** Shows how the data of a znode has changed, or why that cannot be shown. */
import type { ShownValue } from '../../past-changes.js';
import { Diff } from '../diff.js';

interface ValueDiffProps {
  /** It is null if the znode did not exist. */
  readonly before: ShownValue | null;
  readonly after: ShownValue | null;
}

function describeValue(value: ShownValue): string {
  switch (value.state) {
    case 'text':
      return value.text === '' ? 'empty' : 'shown below';
    case 'binary':
      return `${value.bytes.toLocaleString('en')} bytes that are not UTF-8 text`;
    case 'too-large':
      return `too large to show here (${value.bytes.toLocaleString('en')} bytes)`;
    case 'secret':
      return 'hidden, because the znode or a parent has or had a restricted ACL (see "zkd ui --show-secrets")';
    case 'unverified':
      return 'hidden, because the ACLs of that time are unknown (see "zkd ui --show-secrets")';
    case 'unknown':
      return 'unknown, because the files do not reach back that far';
  }
}

const textOf = (value: ShownValue | null): string => (value?.state === 'text' ? value.text : '');

function explain({ before, after }: ValueDiffProps): string | undefined {
  const isText = [before, after].every((value) => !value || value.state === 'text');
  if (isText && textOf(before) !== textOf(after)) return undefined;
  if (isText && before && after) return 'The same data was written again.';
  const [first, second] = [before, after].flatMap((value) => (value ? [describeValue(value)] : []));
  if (second === undefined || first === second) return `The data is ${first}.`;
  return `The old data is ${first}. The new data is ${second}.`;
}

export function ValueDiff({ before, after }: ValueDiffProps) {
  const explanation = explain({ before, after });
  return (
    <>
      {explanation && <p class="faint">{explanation}</p>}
      {textOf(before) !== textOf(after) && <Diff before={textOf(before)} after={textOf(after)} />}
    </>
  );
}
