/** Parses the results of HAProxy's health checks from its statistics. Pure. */
import { BACKEND, GUARDED_BACKEND } from '../model/names.js';

/** The last health check of a server that is not up, as HAProxy reports it. */
export interface HealthCheck {
  /** The server as `address:port`. */
  readonly server: string;
  /** The check status, such as `L4CON` or `L7STS`. HAProxy's management guide lists all of them. */
  readonly status: string;
  /** The HTTP status of the server's response; null if there was none. */
  readonly code: number | null;
  /** The description of the result, such as `Layer4 connection problem: Connection refused`. */
  readonly reason: string;
}

/** Parses the output of `show stat`. Servers in maintenance have no checks. */
export function parseChecks(csv: string): HealthCheck[] {
  const [header = [], ...rows] = csv.replace(/^# /, '').split('\n').map(parseCsvLine);
  return rows.flatMap((row) => {
    const cell = (name: string): string => row[header.indexOf(name)] ?? '';
    const isManagedServer = [BACKEND, GUARDED_BACKEND].includes(cell('pxname')) && /^s\d+$/.test(cell('svname'));
    if (!isManagedServer || cell('status').startsWith('MAINT')) return [];
    return {
      server: cell('addr'),
      status: cell('check_status').replace(/^\* /, ''),
      code: Number(cell('check_code')) || null,
      reason: [cell('check_desc'), cell('last_chk')].filter((text) => text !== '').join(': '),
    };
  });
}

/** Splits a CSV line into cells. A cell that contains a comma or a quote is quoted, and its quotes are doubled. */
const parseCsvLine = (line: string): string[] =>
  [...line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g)].map(
    ([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain,
  );
