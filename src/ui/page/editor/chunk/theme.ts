/** Styles CodeMirror with the colours of frame.css, which follow the theme. */
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import type { Extension } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

const highlighting = HighlightStyle.define([
  { tag: [tags.propertyName, tags.tagName, tags.definition(tags.variableName)], color: 'var(--accent)' },
  { tag: [tags.string, tags.attributeValue, tags.quote], color: 'var(--good)' },
  { tag: [tags.number, tags.bool, tags.null, tags.attributeName, tags.labelName], color: 'var(--warn)' },
  { tag: [tags.comment, tags.meta, tags.angleBracket], color: 'var(--faint)' },
  { tag: tags.invalid, color: 'var(--bad)' },
]);

const frame = EditorView.theme({
  '&': { border: '1px solid var(--line)', borderRadius: '8px', overflow: 'hidden', color: 'var(--ink)' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-1px' },
  '.cm-scroller': { height: 'max(240px, 50vh)', overflow: 'auto', font: '12.5px/1.6 var(--mono)' },
  '.cm-content': { caretColor: 'var(--ink)' },
  '.cm-gutters': { border: 'none', background: 'var(--soft)', color: 'var(--faint)' },
  '.cm-specialChar': { color: 'var(--bad)' },
  '&.cm-focused .cm-matchingBracket': { background: 'none', outline: '1px solid var(--faint)' },
  '.cm-tooltip': { border: '1px solid var(--line)', background: 'var(--card)' },
  // The default underline is an image in a data URL, which the content security policy forbids.
  '.cm-lintRange-error': { backgroundImage: 'none', textDecoration: 'underline wavy var(--bad)' },
});

export const theme: Extension = [frame, syntaxHighlighting(highlighting)];
