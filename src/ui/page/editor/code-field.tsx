/** The text field of the editor. It loads CodeMirror when it is first shown. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { formatJsonText } from '../../../runtime/text/format-json-text.js';
import { Alert, Button, Empty } from '../components.js';
import type * as Chunk from './chunk/main.js';
import { LANGUAGES, type Language } from '../../../runtime/text/languages.js';
import { Select } from './select.js';

const CHUNK_URL = '/editor.mjs';

let failureCount = 0;

/** Browsers remember a failed import, so each retry needs another URL. */
const importChunk = (): Promise<typeof Chunk> =>
  import(failureCount === 0 ? CHUNK_URL : `${CHUNK_URL}?retry=${failureCount}`) as Promise<typeof Chunk>;

/** The error of a failed import does not have the cause, so the file is requested again. */
async function explainFailure(error: unknown): Promise<string> {
  try {
    const response = await fetch(CHUNK_URL);
    return response.ok ? String(error) : ((await response.json()) as { message: string }).message;
  } catch {
    return 'zkd is not responding';
  }
}

interface CodeFieldProps {
  /** The text is read when the editor starts. Later it only follows `onChange`. */
  readonly text: string;
  readonly language: Language;
  readonly onChange: (text: string) => void;
  readonly onLanguage: (language: Language) => void;
  readonly editor: Chunk.CodeEditor | undefined;
  readonly onLoad: (editor: Chunk.CodeEditor) => void;
}

function useCodeMirror({ text, language, editor, onChange, onLoad }: CodeFieldProps) {
  const parent = useRef<HTMLDivElement>(null);
  const [status, setStatus] = useState<Chunk.Status>();
  const [failure, setFailure] = useState<string>();
  const load = async (): Promise<void> => {
    setFailure(undefined);
    try {
      const { createEditor } = await importChunk();
      if (parent.current) onLoad(createEditor({ parent: parent.current, text, onChange, onStatus: setStatus }));
    } catch (error) {
      failureCount += 1;
      setFailure(await explainFailure(error));
    }
  };
  useLayoutEffect(() => void load(), []);
  useLayoutEffect(() => editor?.destroy, [editor]);
  useLayoutEffect(() => editor?.setLanguage(language), [editor, language]);
  return { parent, status, failure, load };
}

export function CodeField(props: CodeFieldProps) {
  const { text, language, editor, onLanguage } = props;
  const { parent, status, failure, load } = useCodeMirror(props);
  const [unformattable, setUnformattable] = useState<string>();
  const format = (): void => {
    const formatted = formatJsonText(text);
    if (formatted === undefined) setUnformattable(text);
    else editor?.replaceText(text.endsWith('\n') ? `${formatted}\n` : formatted);
  };
  return (
    <>
      <div class="editor-tools">
        <Select label="Language" options={LANGUAGES} value={language} onChange={onLanguage} />
        {language === 'JSON' && editor && <Button onClick={format}>Format</Button>}
        <span role="status" class={status?.isInvalid ? 'bad' : 'faint'}>
          {status?.text}
        </span>
      </div>
      {unformattable === text && (
        <Alert message="The text was not formatted: it is invalid JSON, or nested too deeply." suggestions={[]} />
      )}
      {failure !== undefined && (
        <div class="notice bad" role="alert">
          <p>The editor could not be loaded: {failure}</p>
          <Button onClick={() => void load()}>Retry</Button>
        </div>
      )}
      {!editor && failure === undefined && <Empty>Loading the editor…</Empty>}
      <div ref={parent} />
    </>
  );
}
