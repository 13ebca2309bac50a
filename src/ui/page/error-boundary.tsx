/** Shows an exception of a component in its place, so that the rest of the web UI keeps working. */
import type { ComponentChildren } from 'preact';
import { useErrorBoundary } from 'preact/hooks';

export function ErrorBoundary({ children }: { readonly children: ComponentChildren }) {
  // oxlint-disable-next-line no-console -- A bug report needs the stack trace.
  const [error, retry] = useErrorBoundary((thrown) => console.error(thrown)) as [unknown, () => void];
  if (!error) return <>{children}</>;
  return (
    <div class="notice bad" role="alert">
      <p>
        This part cannot be shown because of a bug in zkd: {error instanceof Error ? error.message : 'unknown error'}
      </p>
      <button onClick={retry}>Try again</button>
    </div>
  );
}
