/** The messages that look like errors, but that healthy clients log too. */
import type { TableRow } from './row.js';

export const HARMLESS_ROWS: readonly TableRow[] = [
  {
    family: 'no-sasl',
    nature: 'harmless',
    messages: ['Will not attempt to authenticate using SASL'],
    explanation: 'every client without a JAAS file logs this, and the "unknown error" is no error',
  },
  {
    family: 'closing',
    nature: 'harmless',
    messages: [
      'An exception was thrown while closing send thread',
      'Connection has already been closed and reconnection is not allowed',
      'Got interrupted while waiting for the sender thread to close',
    ],
    errors: [
      'Event thread exiting due to interruption',
      'Ignoring exception during s',
      'TGT renewal thread has been interrupted',
    ],
    explanation: 'the application was closing its client',
  },
  {
    family: 'old-server',
    nature: 'harmless',
    messages: ['Connected to an old server; r-o mode will be unavailable'],
    explanation: 'the server does not offer the read-only mode, which few clients use',
  },
  {
    family: 'curator-settings',
    nature: 'harmless',
    messages: [
      'session timeout [{}] is less than connection timeout',
      'There are no ConnectionStateListeners registered',
    ],
    errors: ['too large ({}). Pinning to', "doesn't support Container nodes"],
    explanation: 'Curator comments on its settings, and works with them',
  },
  {
    family: 'static-ensemble',
    nature: 'harmless',
    messages: ['Invalid config event received'],
    explanation: "the servers' configuration has no client addresses, so Curator keeps its connection string",
  },
  {
    family: 'netty-id',
    nature: 'harmless',
    errors: ['Failed to find a usable hardware address'],
    explanation: 'Netty uses random ids for its connections instead',
  },
  {
    family: 'tls-defaults',
    nature: 'harmless',
    errors: ['Store.location not specified'],
    explanation: "the client uses no certificate of its own, or Java's default trust store",
  },
];
