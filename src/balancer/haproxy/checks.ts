/** What HAProxy's health checks received, from its statistics. Pure. */
import { BACKEND, GUARDED_BACKEND } from '../model/names.js';

/** The last health check of a server that is not up, in HAProxy's own words. */
export interface HealthCheck {
  /** `address:port` */
  readonly server: string;
  /** Such as `L4CON` or `L7STS`; all are in HAProxy's management guide. */
  readonly status: string;
  /** The HTTP status that the server answered; null if it answered none. */
  readonly code: number | null;
  /** Such as `Layer4 connection problem: Connection refused`. */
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

/** Cells with a comma or a quote are in quotes, and a quote in them is doubled. */
const parseCsvLine = (line: string): string[] =>
  [...line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g)].map(
    ([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain,
  );
