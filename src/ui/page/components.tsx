/** Components that several views share. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { describeOwner } from '../../cli/render/owner.js';
import { escapeLine } from '../../runtime/text/encode-text.js';
import type { Owner } from '../../sessions/index.js';
import type { Problem, Update } from '../protocol.js';
import { linkTo } from './address.js';
import { useConnection } from './live.js';

export { Button } from './button.js';
export { Table, useTruncatedList } from './table.js';

export type Tone = 'good' | 'warn' | 'bad' | 'accent' | 'plain';

interface WithChildren {
  readonly children: ComponentChildren;
}

export const Badge = ({ tone = 'plain', children }: WithChildren & { readonly tone?: Tone }) => (
  <span class={`badge ${tone}`}>{children}</span>
);

export function Command({ text }: { readonly text: string }) {
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => void navigator.clipboard.writeText(text).then(() => setCopied(true));
  return (
    <button type="button" class="command" title={`Copy: ${text}`} onClick={copy} onBlur={() => setCopied(false)}>
      {isCopied ? '✓' : '$'} {text}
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

/** Shows the data of a feed with its equivalent command, and whether the feed is loading, has failed or is stale. */
export function Card<Data>({ title, feed: { data, problem, warnings = [], command }, children }: CardProps<Data>) {
  return (
    <section class="card">
      <header>
        <h2>{title}</h2>
        {problem && data !== undefined && <Badge tone="warn">stale data</Badge>}
        {command && <Command text={command} />}
      </header>
      {problem && <Alert message={`${problem.message}. Retrying.`} suggestions={problem.suggestions} />}
      {warnings.map((text) => (
        <p class="notice warn">{text}</p>
      ))}
      {data === undefined && !problem && <Empty>Loading…</Empty>}
      {data !== undefined && <div class={problem ? 'body stale' : 'body'}>{children(data)}</div>}
    </section>
  );
}

/** Shows the active filter of a view, with a link that clears it. */
export const Filter = ({ view, text }: { readonly view: string; readonly text: string | undefined }) =>
  text === undefined ? null : (
    <p>
      Showing only <code>{escapeLine(text)}</code> · <a href={linkTo(view)}>Show all</a>
    </p>
  );

export const PathLink = ({ path }: { readonly path: string }) => (
  <a class="mono" href={linkTo('znodes', { path })}>
    {escapeLine(path)}
  </a>
);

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

export const formatTime = (time: string): string => new Date(time).toLocaleString('sv');
