/** Recognizes the errors of the operating system in the logs of clients that have no table, in any layout. Pure. */

/** The wordings of the C library, Go, Poco and Node.js, by the family of the row that explains them. */
const SYSTEM_ERRORS: Readonly<Record<string, RegExp>> = {
  'unresolved-name':
    /no such host|unknown host|host not found|not found address of host|name or service not known|failure in name resolution|name does not resolve|nodename nor servname|getaddrinfo|\blookup \S+ on \S+:53\b|DNS error/i,
  refused: /connection refused|ECONNREFUSED/i,
  unreachable: /no route to host|network is unreachable|E(?:HOST|NET)UNREACH/i,
  'connect-timeout': /\bdial tcp \S+ (?:i\/o timeout|connect: connection timed out)|connect (?:timed out|ETIMEDOUT)/i,
  'no-response': /i\/o timeout|(?:connection|operation) timed out|ETIMEDOUT/i,
};

/** An application logs the same errors for its other connections, so a line must refer to ZooKeeper. */
const ABOUT_ZOOKEEPER = /zookeeper|\bzk\d*\b|\bzoo\d|\bZOO_(?:ERROR|WARN)|Coordination::|:(?:218\d|2281|9181)\b/i;
const ABOUT_PEERS = /zookeeper\.server|o\.a\.z\.s\.|myid|election address|:[23]888\b/;

/** Matches the lines with which the clients for C, Go and ClickHouse report a session. */
export const OTHER_CLIENT_CONNECTED =
  /session establishment complete on server|[Aa]uthenticated: id=\d+, timeout=|Connected to ZooKeeper at /;

const FAILURE = /\b(?:error|fail(?:ed|ure)|expired|exception)\b/i;

/** Returns whether a line reports some failure that concerns ZooKeeper, in the words of any client. */
export const mentionsFailure = (text: string): boolean => ABOUT_ZOOKEEPER.test(text) && FAILURE.test(text);

export function findSystemError(text: string): { readonly family: string; readonly wording: string } | undefined {
  if (!ABOUT_ZOOKEEPER.test(text) || ABOUT_PEERS.test(text)) return undefined;
  for (const [family, regex] of Object.entries(SYSTEM_ERRORS)) {
    const [wording] = regex.exec(text) ?? [];
    if (wording !== undefined) return { family, wording };
  }
  return undefined;
}
