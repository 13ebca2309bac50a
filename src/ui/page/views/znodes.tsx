/** The view of znodes: the tree, and next to it the selected znode or the search results. */
import { useLayoutEffect, useState } from 'preact/hooks';
import { goTo, type Query } from '../address.js';
import { ErrorBoundary } from '../error-boundary.js';
import { useFeed } from '../live.js';
import { Badge, Card, Empty, pathColumn, Table } from '../components.js';
import { Tree } from './tree.js';
import { Searching } from './tree-search.js';
import { Znode } from './znode.js';

interface SearchResultsProps {
  readonly text: string;
  readonly inData: boolean;
  /** A new number starts the search again. */
  readonly number: number;
}

const FinishedSearch = () => (
  <p class="summary">
    <Badge>not live</Badge> To search again, press Enter in the search field.
  </p>
);

function SearchResults({ text, inData, number }: SearchResultsProps) {
  return (
    <Card title={`Search for “${text}”`} feed={useFeed(inData ? 'findData' : 'findName', `${number} ${text}`)}>
      {({ paths, difference, nodesSoFar }) => (
        <>
          {nodesSoFar === null ? <FinishedSearch /> : <Searching nodes={nodesSoFar} />}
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

/** Shows the search that the address names. Its fields keep their values while the user opens the results. */
function SearchForm({ query, onSearch }: { readonly query: Query; readonly onSearch: () => void }) {
  const [find, setFind] = useState('');
  const [field, setField] = useState('name');
  useLayoutEffect(() => {
    if (query['find'] === undefined) return;
    setFind(query['find']);
    setField(query['field'] === 'data' ? 'data' : 'name');
  }, [query['find'], query['field']]);
  const submit = (event: Event): void => {
    event.preventDefault();
    const isPath = find.startsWith('/') && field === 'name';
    if (isPath) goTo('znodes', { path: find.replace(/(.)\/$/, '$1') });
    else if (goTo('znodes', { find, field })) onSearch();
  };
  return (
    <form role="search" onSubmit={submit}>
      <input
        type="search"
        aria-label="Search"
        placeholder="Search, or go to /a/path"
        value={find}
        onInput={({ currentTarget }) => setFind(currentTarget.value)}
      />
      <select aria-label="Search in" value={field} onInput={({ currentTarget }) => setField(currentTarget.value)}>
        <option>name</option>
        <option>data</option>
      </select>
    </form>
  );
}

export function Znodes({ query }: { readonly query: Query }) {
  const { path: requestedPath = '', find, field } = query;
  const path = requestedPath.startsWith('/') ? requestedPath : '/';
  const [searchNumber, setSearchNumber] = useState(0);
  return (
    <div class="split">
      <aside class="card" aria-label="Tree">
        <SearchForm query={query} onSearch={() => setSearchNumber(searchNumber + 1)} />
        <Tree selected={path} />
      </aside>
      <div class="stack">
        <ErrorBoundary key={find ?? path}>
          {find ? (
            <SearchResults key={find} text={find} inData={field === 'data'} number={searchNumber} />
          ) : (
            <Znode key={path} path={path} />
          )}
        </ErrorBoundary>
      </div>
    </div>
  );
}
