/** The browser's side of the protocol. One stream carries the updates of all feeds that are on the screen. */
import { useLayoutEffect, useReducer } from 'preact/hooks';
import type { DataOf, FeedName, Greeting, Problem, Update } from '../protocol.js';
import { readToken } from './address.js';
import { readLines } from './read-lines.js';

export type FeedState<Name extends FeedName> = Omit<Update<DataOf<Name>>, 'key'>;

const CONNECTION_KEY = 'link';
const MAX_ATTEMPTS = 5;
/** The server sends a line every five seconds, even if no feed has news. */
const RESPONSE_TIMEOUT_MS = 15_000;
const READING_AGAIN: Problem = { code: 'slow', message: 'zkd is reading the data again.', suggestions: [] };

const updates = new Map<string, Update>();
const listeners = new Map<() => void, readonly string[]>();
const connection: { greeting?: Greeting; problem?: Problem } = {};
let lastSubscription = '';
let subscriptionQueue = Promise.resolve();

/** Ends the current stream. A new one starts all feeds again. */
let failStream: (problem: Problem) => void = () => undefined;

const unreachableProblem = (): Problem => ({
  code: 'gone',
  message: 'zkd is not responding. If it has exited, start it again, and open the URL that it prints.',
  suggestions: [`zkd ui${connection.greeting?.target ?? ''}`],
});

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

function notifyListeners(key: string): void {
  for (const [listener, keys] of listeners) if (keys.includes(key)) listener();
}

function setProblem(problem: Problem | undefined): void {
  if (connection.problem === problem) return;
  connection.problem = problem;
  notifyListeners(CONNECTION_KEY);
}

/**
 * Sends a request, and retries if it fails: Chrome drops requests that connect just as a container starts or stops. A
 * retry cannot apply a write twice, because each write requires either the version that was read or an unused name.
 * A body is sent as JSON, unless it is a blob.
 */
export async function post(
  action: string,
  body: object,
  signal: AbortSignal | null = null,
): Promise<Response | Problem> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      const response = await fetch(`/api/${action}`, {
        method: 'POST',
        body: body instanceof Blob ? body : JSON.stringify(body),
        headers: { authorization: `Bearer ${readToken()}` },
        signal,
      });
      return response.ok ? response : ((await response.json()) as Problem);
    } catch {
      if (attempt === MAX_ATTEMPTS || signal?.aborted) return unreachableProblem();
      await sleep(100);
    }
  }
}

/**
 * Tells the server which feeds are in use. Requests are queued, and each sends the feeds in use when its turn comes.
 */
function subscribe(): void {
  subscriptionQueue = subscriptionQueue.then(async () => {
    const tab = connection.greeting?.tab;
    const keys = [...new Set([...listeners.values()].flat())].sort();
    const subscription = JSON.stringify({ tab, keys });
    if (!tab || subscription === lastSubscription) return;
    lastSubscription = subscription;
    for (const key of updates.keys()) if (!keys.includes(key)) updates.delete(key);
    const response = await post('subscribe', { tab, keys }, AbortSignal.timeout(RESPONSE_TIMEOUT_MS));
    if (tab !== connection.greeting?.tab) return;
    if (response instanceof Response) setProblem(undefined);
    else failStream({ ...response, message: `The data for this view could not be requested: ${response.message}` });
  });
}

function receive(message: Greeting | Update): void {
  if ('key' in message) {
    updates.set(message.key, { ...updates.get(message.key), ...message });
    notifyListeners(message.key);
    return;
  }
  connection.greeting = message;
  // The data may have changed while the tab was hidden or disconnected.
  for (const key of updates.keys()) receive({ key, problem: READING_AGAIN });
  subscribe();
  notifyListeners(CONNECTION_KEY);
}

async function listen(signal: AbortSignal, onData: () => void): Promise<Problem> {
  const response = await post('tab', {}, signal);
  if (!(response instanceof Response)) return response;
  await readLines(response, (lines) => {
    onData();
    for (const line of lines) receive(JSON.parse(line) as Greeting | Update);
  });
  return unreachableProblem();
}

/** Listens until the stream ends or times out, or until a subscription fails. Returns the reason. */
async function listenUntilFailure(signal: AbortSignal): Promise<Problem> {
  const failure = new Promise<Problem>((resolve) => {
    failStream = resolve;
  });
  let timer: ReturnType<typeof setTimeout> | undefined;
  const restartTimer = (): void => {
    clearTimeout(timer);
    timer = setTimeout(() => failStream(unreachableProblem()), RESPONSE_TIMEOUT_MS);
  };
  restartTimer();
  const problem = await Promise.race([listen(signal, restartTimer).catch(unreachableProblem), failure]);
  clearTimeout(timer);
  return problem;
}

/**
 * Keeps the update stream open while the tab is visible. A hidden tab closes its stream, because browsers allow only
 * six connections per server.
 */
export async function stayConnected(): Promise<never> {
  for (;;) {
    if (document.hidden)
      await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
    const controller = new AbortController();
    document.addEventListener('visibilitychange', () => controller.abort(), { signal: controller.signal });
    const problem = await listenUntilFailure(controller.signal);
    if (controller.signal.aborted) continue;
    controller.abort();
    setProblem(problem);
    await sleep(1000);
  }
}

/** Subscribes a component to these keys, and returns a number that increases with each update. */
function useKeys(keys: readonly string[]): number {
  const [revision, addToRevision] = useReducer((current: number, increment: number) => current + increment, 0);
  useLayoutEffect(() => {
    const listener = (): void => addToRevision(1);
    listeners.set(listener, keys);
    subscribe();
    return () => {
      listeners.delete(listener);
      subscribe();
    };
  }, [keys.join('\0')]);
  return revision;
}

export function useFeeds<Name extends FeedName>(name: Name, feedArguments: readonly string[]) {
  const revision = useKeys(feedArguments.map((argument) => `${name} ${argument}`));
  return { revision, get: (argument: string) => (updates.get(`${name} ${argument}`) ?? {}) as FeedState<Name> };
}

export const useFeed = <Name extends FeedName>(name: Name, argument = ''): FeedState<Name> =>
  useFeeds(name, [argument]).get(argument);

/** Returns the data of a feed unless it is stale, for a place that cannot mark it as such. */
export const currentDataOf = <Data>({ data, problem }: Omit<Update<Data>, 'key'>): Data | undefined =>
  problem ? undefined : data;

export function useConnection(): Readonly<typeof connection> {
  useKeys([CONNECTION_KEY]);
  return connection;
}
