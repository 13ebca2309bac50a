/** Sets up CodeMirror. This folder is built into a script of its own, which is loaded when a user starts to edit. */
import { defaultKeymap, history, historyKeymap, isolateHistory } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { xml } from '@codemirror/lang-xml';
import { yaml } from '@codemirror/lang-yaml';
import { bracketMatching, StreamLanguage } from '@codemirror/language';
import { properties } from '@codemirror/legacy-modes/mode/properties';
import { linter, type Diagnostic } from '@codemirror/lint';
import { Compartment, type Extension } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import type { Language } from '../../../../runtime/text/languages.js';
import { theme } from './theme.js';
import { describeProblem, findProblem } from './validate.js';

interface EditorOptions {
  readonly parent: HTMLElement;
  readonly text: string;
  readonly onChange: (text: string) => void;
  /** Receives the result of each check while the user types. */
  readonly onStatus: (status: Status) => void;
}

export interface Status {
  readonly text: string;
  readonly isInvalid: boolean;
}

export interface CodeEditor {
  readonly setLanguage: (language: Language) => void;
  /** Replaces the text in a step that the user can undo. */
  readonly replaceText: (text: string) => void;
  /** Describes the first syntax error, if there is one. */
  readonly validate: (language: Language) => string | undefined;
  readonly focus: () => void;
  readonly destroy: () => void;
}

/** A longer text is checked only before it is saved, because the check would interrupt typing. */
const MAX_LIVE_CHECK_CHARACTERS = 100_000;
const CHECK_DELAY_MS = 300;
const SYNTAXES: Readonly<Record<Language, Extension>> = {
  'Plain text': [],
  JSON: json(),
  YAML: yaml(),
  XML: xml({ autoCloseTags: false }),
  Properties: StreamLanguage.define(properties),
};

function checkWhileTyping(language: Language, onStatus: EditorOptions['onStatus']): Extension {
  const check = ({ state: { doc } }: EditorView): Diagnostic[] => {
    if (language === 'Plain text' || doc.length === 0) {
      onStatus({ text: '', isInvalid: false });
      return [];
    }
    if (doc.length > MAX_LIVE_CHECK_CHARACTERS) {
      onStatus({ text: 'This long text is checked before it is saved.', isInvalid: false });
      return [];
    }
    const text = doc.toString();
    const problem = findProblem(text, language);
    if (!problem) {
      onStatus({ text: `Valid ${language}`, isInvalid: false });
      return [];
    }
    onStatus({ text: `Invalid ${language} at ${describeProblem(text, problem)}`, isInvalid: true });
    const from = Math.min(problem.offset, text.length - 1);
    return [{ from, to: from + 1, severity: 'error', message: problem.message }];
  };
  return linter(check, { delay: CHECK_DELAY_MS });
}

export function createEditor({ parent, text, onChange, onStatus }: EditorOptions): CodeEditor {
  const syntax = new Compartment();
  const view = new EditorView({
    parent,
    doc: text,
    extensions: [
      EditorView.cspNonce.of(document.querySelector<HTMLElement>('meta[name=style-nonce]')?.nonce ?? ''),
      EditorView.contentAttributes.of({ 'aria-label': 'Your text', tabindex: '0' }),
      EditorView.lineWrapping,
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged) onChange(state.doc.toString());
      }),
      // Tab is not bound, so that it moves the focus as everywhere else.
      keymap.of([...defaultKeymap, ...historyKeymap]),
      history(),
      lineNumbers(),
      highlightSpecialChars(),
      bracketMatching(),
      theme,
      syntax.of([]),
    ],
  });
  return {
    setLanguage(language) {
      view.dispatch({ effects: syntax.reconfigure([SYNTAXES[language], checkWhileTyping(language, onStatus)]) });
    },
    replaceText(insert) {
      view.dispatch({
        changes: { from: 0, to: view.state.doc.length, insert },
        annotations: isolateHistory.of('full'),
      });
    },
    validate(language) {
      const current = view.state.doc.toString();
      const problem = findProblem(current, language);
      return problem && describeProblem(current, problem);
    },
    focus: () => view.focus(),
    destroy: () => view.destroy(),
  };
}
