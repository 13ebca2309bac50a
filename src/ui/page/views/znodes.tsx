/** The view of znodes: the tree, and next to it the selected znode or the search results. */
import { goTo, type Query } from '../address.js';
import { ErrorBoundary } from '../error-boundary.js';
import { useFeed } from '../live.js';
import { Card, Empty, pathColumn, Table } from '../components.js';
import { Tree } from './tree.js';
import { Searching } from './tree-search.js';
import { Znode } from './znode.js';

function SearchResults({ text, inData }: { readonly text: string; readonly inData: boolean }) {
  return (
    <Card title={`Search for “${text}”`} feed={useFeed(inData ? 'findData' : 'findName', text)}>
      {({ paths, difference, nodesSoFar }) => (
        <>
          {nodesSoFar !== null && <Searching nodes={nodesSoFar} />}
          <Table<string>
            rows={paths}
            columns={{ Path: pathColumn((path) => path) }}
            empty={
              <Empty>
                {nodesSoFar === null ? 'Nothing was found. Try a shorter search term.' : 'There is no match yet.'}
              </Empty>
            }
          />
          {difference && <p class="summary faint">{difference}</p>}
        </>
      )}
    </Card>
  );
}

function submitSearch(event: Event): void {
  event.preventDefault();
  const form = new FormData(event.currentTarget as HTMLFormElement);
  const { find = '', field = '' } = Object.fromEntries(form) as Query;
  const isPath = find.startsWith('/') && field === 'name';
  if (isPath) goTo('znodes', { path: find.replace(/(.)\/$/, '$1') });
  else goTo('znodes', { find, field });
}

export function Znodes({ query: { path: requestedPath = '', find, field } }: { readonly query: Query }) {
  const path = requestedPath.startsWith('/') ? requestedPath : '/';
  return (
    <div class="split">
      <aside class="card" aria-label="Tree">
        <form role="search" onSubmit={submitSearch}>
          <input
            name="find"
            type="search"
            aria-label="Search"
            placeholder="Search, or go to /a/path"
            defaultValue={find}
          />
          <select name="field" aria-label="Search in">
            <option>name</option>
            <option>data</option>
          </select>
        </form>
        <Tree selected={path} />
      </aside>
      <div class="stack">
        <ErrorBoundary key={find ?? path}>
          {find ? <SearchResults key={find} text={find} inData={field === 'data'} /> : <Znode key={path} path={path} />}
        </ErrorBoundary>
      </div>
    </div>
  );
}
