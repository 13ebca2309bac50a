/** The state of the editor: the text, its review, and the write. */
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { joinPath, nodeName } from '../../../zookeeper/paths.js';
import type { Problem, WriteRequest } from '../../protocol.js';
import { goTo } from '../address.js';
import { post } from '../live.js';
import { useUnsavedChanges } from '../unsaved.js';
import type { CodeEditor } from './chunk/main.js';
import { textOf, type ZnodeData } from './content.js';
import { encode, toBase64, type Encoding } from './encodings.js';
import { detectLanguage, type Language } from '../../../runtime/text/languages.js';
import { toEditorText, toStoredText } from './line-endings.js';
import { isSameVersion, type Review } from './review.js';

export interface EditorProps {
  readonly path: string;
  /** The znode as it was when the edit started, or null to create a child of `path`. */
  readonly read: ZnodeData | null;
  /** The znode as it is now, or null if it was deleted. */
  readonly current: ZnodeData | null;
  readonly encoding: Encoding;
  readonly onClose: () => void;
}

const usageProblem = (message: string): Problem => ({ code: 'usage', message, suggestions: [] });

/** Holds what the user has entered. */
export function useDraft({ path, read, encoding }: EditorProps) {
  const original = useMemo(() => (read?.content ? textOf(read.content, encoding) : ''), []);
  const initialText = useMemo(() => toEditorText(original), []);
  const [text, setText] = useState(initialText);
  const [name, setName] = useState('');
  const [chosenLanguage, setLanguage] = useState<Language>();
  const [editor, setEditor] = useState<CodeEditor>();
  // The language of existing data stays the same, so that a mistake in its first line is reported.
  const sample = initialText || text;
  const detected = useMemo(() => detectLanguage(read ? nodeName(path) : name, sample), [name, sample]);
  const hasChanges = text !== initialText || name !== '';
  return {
    ...useUnsavedChanges(hasChanges),
    hasChanges,
    original,
    text,
    setText,
    name,
    setName,
    language: chosenLanguage ?? detected,
    setLanguage,
    editor,
    setEditor,
  };
}

export type Draft = ReturnType<typeof useDraft>;

/** Encodes and validates a draft. Returns a problem if it cannot be written. */
function prepareReview(draft: Draft, { read, current, encoding }: EditorProps): Review | Problem {
  const { language, editor } = draft;
  const text = toStoredText(draft.text, draft.original);
  const encoded = encode(text, encoding);
  if ('missing' in encoded)
    return usageProblem(`${encoding} has no character ${JSON.stringify(encoded.missing)}. Remove or replace it.`);
  const syntaxError = editor?.validate(language);
  return { text, base64: toBase64(encoded.bytes), language, syntaxError, replaced: read && current };
}

/** Takes a draft through its review to the write. */
export function useWrite(draft: Draft, props: EditorProps) {
  const { path, read, current, onClose } = props;
  const [review, setReview] = useState<Review>();
  const [problem, setProblem] = useState<Problem>();
  const [confirmation, setConfirmation] = useState('');
  const [isBusy, setBusy] = useState(false);

  // A review does not follow the znode, or a click could replace a version that appeared an instant before. It moves
  // to the current version only after a write has failed.
  const isOutdated = review !== undefined && read !== null && !isSameVersion(review.replaced, current);
  useLayoutEffect(() => {
    if (!isOutdated || (problem?.code !== 'conflict' && problem?.code !== 'not-found')) return;
    setReview({ ...review, replaced: current });
    setProblem({ ...usageProblem('Nothing was written.'), code: 'outdated' });
  }, [isOutdated, problem]);

  const write = async ({ base64, replaced }: Review): Promise<void> => {
    const request: WriteRequest = {
      id: crypto.randomUUID(),
      path: read ? path : joinPath(path, draft.name),
      base64,
      confirmation,
      ...(replaced && { version: replaced.stat.version, czxid: replaced.stat.czxid }),
    };
    setBusy(true);
    const response = await post(replaced ? 'set' : 'create', request);
    setBusy(false);
    if (!(response instanceof Response)) {
      setProblem(response);
      return;
    }
    draft.markSaved();
    onClose();
    if (!read) goTo('znodes', { path: request.path });
  };
  const submit = (): void => {
    setProblem(undefined);
    const prepared = review ?? prepareReview(draft, props);
    if ('code' in prepared) setProblem(prepared);
    // A new znode replaces nothing, so it needs a review only if its text is invalid.
    else if (review || (!read && prepared.syntaxError === undefined)) void write(prepared);
    else setReview(prepared);
  };
  const closeReview = (): void => {
    setReview(undefined);
    setProblem(undefined);
  };
  return { review, closeReview, problem, confirmation, setConfirmation, isBusy, submit };
}
