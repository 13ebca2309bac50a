/** Components that several views share. */
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { describeOwner } from '../../cli/render/sessions/owner.js';
import { escapeLine } from '../../runtime/text/encode-text.js';
import { urlDecodePath } from '../../runtime/text/url-decode.js';
import type { Owner } from '../../servers/sessions/index.js';
import type { Problem, Update } from '../protocol.js';
import { linkTo } from './address.js';
import { ErrorBoundary } from './error-boundary.js';
import { useConnection } from './live.js';
import type { Column } from './table.js';

export { Button } from './button.js';
export { Table, useTruncatedList } from './table.js';

export type Tone = 'good' | 'warn' | 'bad' | 'accent' | 'plain';

const SLOW_LOADING_MS = 10_000;
const MAX_WARNINGS = 3;

interface WithChildren {
  readonly children: ComponentChildren;
}

export const Badge = ({ tone = 'plain', children }: WithChildren & { readonly tone?: Tone }) => (
  <span class={`badge ${tone}`}>{children}</span>
);

export function HealthBadge({ isHealthy }: { readonly isHealthy: boolean | undefined }) {
  if (isHealthy === undefined) return <Badge>unknown</Badge>;
  return isHealthy ? <Badge tone="good">healthy</Badge> : <Badge tone="bad">unhealthy</Badge>;
}

const COPY_SYMBOLS = { ready: '$', copied: '✓', failed: 'The browser did not allow copying:' } as const;

export function Command({ text }: { readonly text: string }) {
  const [state, setState] = useState<keyof typeof COPY_SYMBOLS>('ready');
  const copy = (): void =>
    void navigator.clipboard.writeText(text).then(
      () => setState('copied'),
      () => setState('failed'),
    );
  return (
    <button type="button" class="command" title={`Copy: ${text}`} onClick={copy} onBlur={() => setState('ready')}>
      {COPY_SYMBOLS[state]} {text}
    </button>
  );
}

export const Suggestions = ({ texts }: { readonly texts: readonly string[] }) => (
  <>{texts.map((text) => (/^(zkd|docker) /.test(text) ? <Command text={text} /> : <p class="faint">{text}</p>))}</>
);

export const Alert = ({ message, suggestions }: Omit<Problem, 'code'>) => (
  <div class="notice bad" role="alert">
    <p>{message}</p>
    <Suggestions texts={suggestions} />
  </div>
);

export function Empty({ children, command }: WithChildren & { readonly command?: string }) {
  const target = useConnection().greeting?.target ?? '';
  // The flags go before the " -- " that starts a child command, or else at the end.
  const fullCommand = command?.replace(/(?= -- )|$/, () => target);
  return (
    <div class="empty">
      <p>{children}</p>
      {fullCommand && <Command text={fullCommand} />}
    </div>
  );
}

interface CardProps<Data> {
  readonly title: ComponentChildren;
  readonly feed: Omit<Update<Data>, 'key'>;
  readonly children: (data: Data) => ComponentChildren;
}

function Loading() {
  const [isSlow, setSlow] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setSlow(true), SLOW_LOADING_MS);
    return () => clearTimeout(timer);
  }, []);
  if (!isSlow) return <Empty>Loading…</Empty>;
  return (
    <Empty>Still loading. The tree may be large, or ZooKeeper or the container engine may be slow to respond.</Empty>
  );
}

/** Shows why a feed has no current data: it has failed, or it is still loading. */
export function FeedStatus({ feed: { data, problem } }: Pick<CardProps<unknown>, 'feed'>) {
  if (!problem || problem.code === 'slow') return data === undefined ? <Loading /> : null;
  const outlook = problem.isFinal ? '' : ' Retrying.';
  return <Alert message={`${problem.message}.${outlook}`} suggestions={problem.suggestions} />;
}

const StaleBadge = ({ code, message }: Problem) => (
  <span title={message}>
    {code === 'slow' ? <Badge>stale data, updating…</Badge> : <Badge tone="warn">stale data</Badge>}
  </span>
);

/** Collapses a long list, such as one warning for each closed znode, so that it does not displace the data. */
function Warnings({ texts }: { readonly texts: readonly string[] }) {
  const notices = texts.map((text) => <p class="notice warn">{text}</p>);
  if (notices.length <= MAX_WARNINGS) return <>{notices}</>;
  const others = notices.slice(MAX_WARNINGS - 1);
  return (
    <>
      {notices.slice(0, MAX_WARNINGS - 1)}
      <details>
        <summary>{others.length.toLocaleString('en')} more warnings</summary>
        {others}
      </details>
    </>
  );
}

/** Renders in a component of its own, so that the card's error boundary catches its exceptions. */
const CardBody = <Data,>({ data, render }: { readonly data: Data; readonly render: CardProps<Data>['children'] }) => (
  <>{render(data)}</>
);

/** Shows the data of a feed with its equivalent command, and whether the feed is loading, has failed or is stale. */
export function Card<Data>({ title, feed, children }: CardProps<Data>) {
  const { data, problem, warnings = [], command } = feed;
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        {problem && data !== undefined && <StaleBadge {...problem} />}
        {command && <Command text={command} />}
      </header>
      <FeedStatus feed={feed} />
      <Warnings texts={warnings} />
      {data !== undefined && (
        <div class={problem ? 'body stale' : 'body'}>
          <ErrorBoundary>
            <CardBody data={data} render={children} />
          </ErrorBoundary>
        </div>
      )}
    </section>
  );
}

/** Shows the active filter of a view, with a link that clears it. */
export const Filter = ({ view, text }: { readonly view: string; readonly text: string | undefined }) =>
  text === undefined ? null : (
    <p class="view-filter">
      Showing only <code>{escapeLine(text)}</code> · <a href={linkTo(view)}>Show all</a>
    </p>
  );

export const PathLink = ({ path }: { readonly path: string }) => (
  <a class="mono" href={linkTo('znodes', { path })} title={escapeLine(path)}>
    {escapeLine(urlDecodePath(path))}
  </a>
);

export const pathColumn = <Row,>(pathOf: (row: Row) => string): Column<Row> => ({
  value: (row) => urlDecodePath(pathOf(row)),
  render: (row) => <PathLink path={pathOf(row)} />,
});

/** Returns a column that shows formatted numbers, and sorts by the numbers themselves. */
export function numberColumn<Row>(
  numberOf: (row: Row) => number | null,
  format: (value: number) => string,
): Column<Row> {
  const value = (row: Row): string | null => {
    const number = numberOf(row);
    return number === null ? null : format(number);
  };
  return { value, sortBy: numberOf };
}

export const formatNumber = (value: number): string =>
  value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 1 : 0 });

export const SessionLink = ({ id }: { readonly id: string | null }) =>
  id === null ? (
    <span class="faint">no session</span>
  ) : (
    <a class="mono nowrap" href={linkTo('sessions', { id })}>
      {id}
    </a>
  );

export const OwnerLink = ({ owner }: { readonly owner: Owner }) =>
  owner.container ? (
    <a href={linkTo('sessions', { container: owner.container.name })}>{describeOwner(owner)}</a>
  ) : (
    <span title={owner.cause ?? ''}>{describeOwner(owner)}</span>
  );

/** Formats a time in the browser's time zone. ZooKeeper stores 0 for its built-in znodes, such as the root. */
export const formatTime = (time: string): string =>
  Date.parse(time) === 0 ? 'not recorded' : new Date(time).toLocaleString('sv');
