/** The step before a write. It shows what will change, and what speaks against it. */
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { Diff } from '../diff.js';
import { isOpen, textOf, type ZnodeData } from './content.js';
import type { Encoding } from './encodings.js';
import type { Language } from '../../../runtime/text/languages.js';

/** What the user has seen before the write. The write succeeds only if the znode is still `replaced`. */
export interface Review {
  /** The text as it will be stored. */
  readonly text: string;
  readonly base64: string;
  readonly language: Language;
  readonly syntaxError: string | undefined;
  /** The version that the write replaces, or null if it creates the znode. */
  readonly replaced: ZnodeData | null;
}

/** Whether two reads of a znode have the same data version. A znode that was created again has another one. */
export const isSameVersion = (first: ZnodeData | null, second: ZnodeData | null): boolean =>
  first?.stat.mzxid === second?.stat.mzxid;

/** Describes what another client has done to a znode since it was read, if anything. */
export function describeConflict(read: ZnodeData | null, current: ZnodeData | null): string | undefined {
  if (!read || isSameVersion(read, current)) return undefined;
  if (!current) return 'Another client has deleted this znode since you started editing.';
  return `Another client has changed this znode since you started editing. It is now at version ${current.stat.version}.`;
}

/** Returns the label of the button that writes. It names what the user accepts. */
export function labelWrite({ replaced, syntaxError, language }: Review, read: ZnodeData | null): string {
  if (!isSameVersion(read, replaced)) return replaced ? `Replace version ${replaced.stat.version}` : 'Create it again';
  const verb = replaced ? 'Save' : 'Create';
  return syntaxError === undefined ? verb : `${verb} invalid ${language}`;
}

interface ReviewProps {
  readonly review: Review;
  readonly read: ZnodeData | null;
  readonly encoding: Encoding;
}

export function ReviewStep({ review: { text, language, syntaxError, replaced }, read, encoding }: ReviewProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  // The focus does not go to the button that writes, where a repeated key press would skip the review.
  useLayoutEffect(() => heading.current?.focus(), []);
  const conflict = describeConflict(read, replaced);
  const content = conflict === undefined ? read?.content : replaced?.content;
  const before = useMemo(() => (content ? textOf(content, encoding) : ''), [content, encoding]);
  const consequence = replaced
    ? 'Their text is marked with −, and yours with +.'
    : "You can create it again: it will be persistent and uncompressed, and have its parent's ACL.";
  return (
    <>
      <h3 ref={heading} tabIndex={-1}>
        Review your changes
      </h3>
      {conflict !== undefined && (
        <p class="notice bad" role="alert">
          {conflict} {consequence}
        </p>
      )}
      {read && !isOpen(read) && (!replaced || isOpen(replaced)) && (
        <p class="notice bad" role="alert">
          The znode no longer has the ACL that has protected its data, so your text may become readable by everyone.
        </p>
      )}
      {syntaxError !== undefined && (
        <p class="notice warn" role="alert">
          The text is not valid {language} ({syntaxError}). Applications may fail to read it. Write it anyway?
        </p>
      )}
      <Diff before={before} after={text} />
    </>
  );
}
