/** A hook for components whose state is kept outside of them. */
import { useState } from 'preact/hooks';

/** Returns a function that renders the component again. */
export function useRedraw(): () => void {
  const [, setCount] = useState(0);
  return () => setCount((count) => count + 1);
}
