/** Shows the data of a znode as JSON, as text in a chosen encoding, or in hex. */
import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { formatJsonText } from '../../../runtime/text/format-json-text.js';
import { Badge, Empty } from '../components.js';
import { isOpen, isTextIn, textOf, type Content, type ZnodeData } from './content.js';
import { ENCODINGS, type Encoding } from './encodings.js';
import { Select } from './select.js';

const FORMATS = ['JSON', 'Text', 'Hex'] as const;
type Format = (typeof FORMATS)[number];
/** A browser takes a second or more to lay out a megabyte, so the rest is shown on request. */
const INITIAL_CHARACTERS = 100_000;

/** The encoding that the user chose last. The other znodes of an application usually have the same one. */
let lastEncoding: Encoding = 'UTF-8';

/** Returns the encoding of a znode, and a function that chooses another. Valid UTF-8 is taken as UTF-8 by default. */
export function useEncoding(content: Content | null | undefined): [Encoding, (encoding: Encoding) => void] {
  const [chosen, setChosen] = useState<Encoding>();
  const choose = (encoding: Encoding): void => {
    lastEncoding = encoding;
    setChosen(encoding);
  };
  return [chosen ?? (content?.text === null ? lastEncoding : 'UTF-8'), choose];
}

function describeContent(content: Content, encoding: Encoding) {
  const text = textOf(content, encoding);
  const json = /^\s*[[{]/.test(text) ? formatJsonText(text) : undefined;
  const texts: Readonly<Record<Format, string | undefined>> = { JSON: json, Text: text, Hex: content.hex };
  const isText = isTextIn(content, encoding);
  const textFormat: Format = json === undefined ? 'Text' : 'JSON';
  const defaultFormat: Format = isText && !text.includes('\0') ? textFormat : 'Hex';
  return { texts, isText, defaultFormat };
}

function HiddenData({ node }: { readonly node: ZnodeData }) {
  const cause = isOpen(node)
    ? 'a parent has a restricted ACL. That ACL does not protect this znode. Any client that knows the path can read it'
    : 'this znode has a restricted ACL';
  return (
    <Empty>
      The data is hidden, because {cause}. To see it here, start <code>zkd ui</code> with <code>--show-secrets</code>.
    </Empty>
  );
}

function DataText({ text = '' }: { readonly text: string | undefined }) {
  const [showsAll, setShowsAll] = useState(false);
  const isTruncated = !showsAll && text.length > INITIAL_CHARACTERS;
  return (
    <>
      <pre tabIndex={0}>{isTruncated ? `${text.slice(0, INITIAL_CHARACTERS)}…` : text}</pre>
      {isTruncated && (
        <p class="tools">
          <button onClick={() => setShowsAll(true)}>Show all {text.length.toLocaleString('en')} characters</button>
        </p>
      )}
    </>
  );
}

interface DataPanelProps {
  readonly node: ZnodeData;
  readonly encoding: Encoding;
  readonly onEncoding: (encoding: Encoding) => void;
  /** The buttons that change the znode. */
  readonly children: ComponentChildren;
}

export function DataPanel({ node, encoding, onEncoding, children }: DataPanelProps) {
  const { content, stat } = node;
  const [selected, setSelected] = useState<Format>();
  const hasData = stat.dataLength > 0;
  const shown = useMemo(() => hasData && content && describeContent(content, encoding), [content, encoding]);
  if (!shown)
    return (
      <>
        <div class="tools data-tools">
          <span class="actions">{children}</span>
        </div>
        {hasData ? <HiddenData node={node} /> : <Empty>This znode has no data.</Empty>}
      </>
    );
  const formats = FORMATS.filter((candidate) => shown.texts[candidate] !== undefined);
  const format = formats.find((candidate) => candidate === selected) ?? shown.defaultFormat;
  const chooseEncoding = (chosen: Encoding): void => {
    onEncoding(chosen);
    if (format === 'Hex') setSelected('Text');
  };
  return (
    <>
      <div class="tools data-tools">
        <span class="choice">
          {formats.map((candidate) => (
            <button aria-pressed={candidate === format} onClick={() => setSelected(candidate)}>
              {candidate}
            </button>
          ))}
        </span>
        <Select label="Encoding" options={ENCODINGS} value={encoding} onChange={chooseEncoding} />
        {content?.isCompressed && <Badge>compressed</Badge>}
        {!shown.isText && format !== 'Hex' && <Badge tone="warn">not valid {encoding}</Badge>}
        <span class="actions">{children}</span>
      </div>
      <DataText text={shown.texts[format]} />
    </>
  );
}
