/** Names a process in reports. Pure. */

interface NamedProcess {
  readonly host: string | null;
  readonly pid: number | null;
}

/** Returns a name such as `vm pid 3388`, or an empty string if nothing is known. */
export function formatProcess({ host, pid }: NamedProcess): string {
  const parts = [host, pid === null ? null : `pid ${pid}`];
  return parts.filter((part) => part !== null).join(' ');
}
