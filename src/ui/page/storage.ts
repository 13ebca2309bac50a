/** Keeps values in the browser's local storage. If the browser blocks that, they last until the tab is reloaded. */
const unsaved = new Map<string, string>();

export function readStored(key: string): string | null {
  try {
    return unsaved.get(key) ?? localStorage.getItem(key);
  } catch {
    return null;
  }
}

export function writeStored(key: string, value: string): void {
  try {
    localStorage.setItem(key, value);
    unsaved.delete(key);
  } catch {
    unsaved.set(key, value);
  }
}

export function isStorageBlocked(): boolean {
  writeStored('check', '');
  return unsaved.has('check');
}
