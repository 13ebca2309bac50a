/** The frame of the web UI, with the ensemble's name, its health, and the navigation. */
import { render } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { linkTo, useAddress } from './address.js';
import { currentDataOf, stayConnected, useFeed, useConnection } from './live.js';
import { Alert, Badge, Empty, HealthBadge } from './components.js';
import { ErrorBoundary } from './error-boundary.js';
import { ignoreRepeatedInput } from './repeated-input.js';
import { keepFocus } from './keep-focus.js';
import { isStorageBlocked, readStored, writeStored } from './storage.js';
import { Locks } from './views/locks.js';
import { Overview } from './views/overview.js';
import { Services } from './views/services.js';
import { Sessions } from './views/sessions.js';
import { Znodes } from './views/znodes.js';

const VIEWS = [
  { id: 'overview', title: 'Overview', View: Overview },
  { id: 'znodes', title: 'Znodes', View: Znodes },
  { id: 'locks', title: 'Locks and leaders', View: Locks },
  { id: 'services', title: 'Services', View: Services },
  { id: 'sessions', title: 'Sessions', View: Sessions },
] as const;

function ThemeButton() {
  const [theme, setTheme] = useState(readStored('theme'));
  useLayoutEffect(() => {
    document.documentElement.style.colorScheme = theme ?? '';
    if (theme) writeStored('theme', theme);
  }, [theme]);
  const isDark = (): boolean => (theme ? theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches);
  return (
    <button
      aria-label="Toggle dark mode"
      title="Toggle dark mode"
      onClick={() => setTheme(isDark() ? 'light' : 'dark')}
    >
      ◐
    </button>
  );
}

/** Explains what the browser has kept from working. */
function BrowserProblems() {
  const [hasStyles] = useState(() => getComputedStyle(document.documentElement).getPropertyValue('--ink') !== '');
  const [hasNoStorage] = useState(isStorageBlocked);
  return (
    <>
      {!hasStyles && <Alert message="The styles could not be loaded. Reload this tab." suggestions={[]} />}
      {hasNoStorage && (
        <p class="notice warn">
          The browser blocks local storage, so the token lasts only until this tab is reloaded. After that, open the URL
          that zkd printed again.
        </p>
      )}
    </>
  );
}

function Page() {
  const { view, query } = useAddress();
  const { greeting, problem } = useConnection();
  const status = useFeed('status');
  const { id, title, View } = VIEWS.find((entry) => entry.id === view) ?? VIEWS[0];
  const currentStatus = problem ? undefined : currentDataOf(status);
  const isEnsembleDown =
    id !== 'overview' &&
    currentStatus?.healthy === false &&
    !currentStatus.cluster.members.some(({ inSync }) => inSync);
  document.title = `${greeting?.name ?? 'zkd'} · ${title}`;
  return (
    <>
      <header class="top">
        <img src="/icon.svg" alt="zkd" width="22" height="22" />
        <h1 title={greeting?.name}>{greeting?.name ?? 'zkd'}</h1>
        <span class="health" role="status">
          <HealthBadge isHealthy={currentStatus?.healthy} />
        </span>
        <nav aria-label="Views">
          {VIEWS.map((entry) => (
            <a href={linkTo(entry.id)} aria-current={entry.id === id && 'page'}>
              {entry.title}
            </a>
          ))}
        </nav>
        {greeting && (
          <Badge tone={greeting.mayWrite ? 'warn' : 'plain'}>{greeting.mayWrite ? 'can write' : 'read-only'}</Badge>
        )}
        <ThemeButton />
      </header>
      <main class={problem || isEnsembleDown ? 'disconnected' : ''} onClickCapture={keepFocus}>
        <BrowserProblems />
        {problem && <Alert {...problem} message={`${greeting ? 'The data shown is stale. ' : ''}${problem.message}`} />}
        {isEnsembleDown && (
          <Alert
            message="No member is in sync, so the data shown is stale. Updates resume when ZooKeeper is available again."
            suggestions={currentStatus.suggestions}
          />
        )}
        {!greeting && !problem && <Empty>Connecting to zkd…</Empty>}
        <ErrorBoundary key={id}>{greeting && <View query={query} />}</ErrorBoundary>
      </main>
    </>
  );
}

ignoreRepeatedInput();
void stayConnected();
document.querySelector('#start-failure')?.remove();
render(
  <ErrorBoundary>
    <Page />
  </ErrorBoundary>,
  document.body,
);
