/** Takes a change through its steps on the server: the preview, and then the application of that plan. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ChangeRequest, AppliedChange, Preview } from '../../changes/plan.js';
import { MAX_FILE_BYTES } from '../../files.js';
import type { Problem } from '../../protocol.js';
import { post, useConnection } from '../live.js';

const PROGRESS_INTERVAL_MS = 500;
const LOST_RESPONSE: Problem = {
  code: 'gone',
  message: 'The connection to zkd was lost. If a change was running, the terminal of "zkd ui" shows its outcome.',
  suggestions: [],
};

const UNREADABLE_FILE: Problem = {
  code: 'usage',
  message: 'The browser cannot read the file. If it has changed, choose it again.',
  suggestions: [],
};

export type ChangeState =
  | { readonly step: 'form'; readonly problem?: Problem }
  | { readonly step: 'planning' }
  | { readonly step: 'preview'; readonly preview: Preview; readonly problem?: Problem }
  | { readonly step: 'applying'; readonly preview: Preview; readonly nodes: number }
  | { readonly step: 'done'; readonly preview: Preview; readonly outcome: AppliedChange };

interface Results {
  readonly preview: Preview;
  readonly 'preview-file': Preview;
  readonly apply: AppliedChange;
  readonly progress: { readonly nodes: number };
}

type Reply<Action extends keyof Results> = { readonly result: Results[Action] } | { readonly problem: Problem };

async function send<Action extends keyof Results>(action: Action, body: object): Promise<Reply<Action>> {
  const response = await post(action, body);
  if (!(response instanceof Response)) return { problem: response.code === 'gone' ? LOST_RESPONSE : response };
  return response.json().then(
    (result: Results[Action]) => ({ result }),
    () => ({ problem: LOST_RESPONSE }),
  );
}

async function requestPreview(request: ChangeRequest, id: string): Promise<Reply<'preview'>> {
  if (!('file' in request) || !request.file) return send('preview', { ...request, id });
  const { file, ...fields } = request;
  const json = JSON.stringify({ ...fields, id, fileName: file.name, fileSize: file.size });
  // The server rejects a large file by its size, so its content is not sent.
  const content = file.size > MAX_FILE_BYTES ? '' : await file.arrayBuffer().catch(() => undefined);
  if (content === undefined) return { problem: UNREADABLE_FILE };
  return send('preview-file', new Blob([json, '\n', content]));
}

/** Returns why no change is possible, or undefined. */
export function useReadOnlyReason(): string | undefined {
  return useConnection().greeting?.mayWrite ? undefined : 'The web UI is read-only: start "zkd ui" with --write';
}

export function useChange() {
  const [state, setState] = useState<ChangeState>({ step: 'form' });
  /** The id of the plan that the server keeps for this dialog. */
  const planId = useRef<string | undefined>(undefined);

  const discard = (): void => {
    if (planId.current !== undefined) void post('discard', { id: planId.current });
    planId.current = undefined;
  };
  useEffect(() => discard, []);

  const showPreview = async (request: ChangeRequest): Promise<void> => {
    discard();
    const id = crypto.randomUUID();
    planId.current = id;
    setState({ step: 'planning' });
    const response = await requestPreview(request, id);
    if (planId.current !== id) return;
    setState('result' in response ? { step: 'preview', preview: response.result } : { step: 'form', ...response });
  };

  const apply = async (preview: Preview, confirmation: string): Promise<void> => {
    const id = planId.current;
    setState({ step: 'applying', preview, nodes: 0 });
    const showProgress = async (): Promise<void> => {
      const progress = await send('progress', { id });
      if ('result' in progress)
        setState((current) => (current.step === 'applying' ? { ...current, ...progress.result } : current));
    };
    const timer = setInterval(() => void showProgress(), PROGRESS_INTERVAL_MS);
    const response = await send('apply', { id, confirmation });
    clearInterval(timer);
    if ('result' in response) setState({ step: 'done', preview, outcome: response.result });
    // After a lost connection, the same plan can be sent again: the server applies it only once.
    else if (response.problem.code === 'gone') setState({ step: 'preview', preview, ...response });
    else setState({ step: 'form', ...response });
  };

  const showForm = (): void => {
    discard();
    setState({ step: 'form' });
  };
  return { state, showPreview, apply, showForm };
}
