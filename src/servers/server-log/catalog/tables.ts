/**
 * Joins the tables of the catalog. A test compares those in `current/` with the jar of ZooKeeper 3.9. Those in `other/`
 * are about other versions and other programs.
 */
import { AUTHENTICATION_ROWS } from './current/authentication.js';
import { CLIENT_ROWS } from './current/clients.js';
import { ELECTION_ROWS } from './current/elections.js';
import { SERVER_EXCEPTION_ROWS } from './current/exceptions.js';
import { MANAGEMENT_ROWS } from './current/management.js';
import { PROCESS_ROWS } from './current/process.js';
import { REPLICATION_ROWS } from './current/replication.js';
import { STORAGE_ROWS } from './current/storage.js';
import { JAVA_EXCEPTION_ROWS } from './other/java-exceptions.js';
import { KEEPER_EXCEPTION_ROWS, KEEPER_ROWS } from './other/keeper.js';
import { LAUNCHER_ROWS } from './other/launchers.js';
import { LIBRARY_EXCEPTION_ROWS, LIBRARY_ROWS } from './other/libraries.js';
import { NEWER_ROWS } from './other/newer-versions.js';
import { OLDER_EXCEPTION_ROWS, OLDER_ROWS } from './other/older-versions.js';
import { CURRENT_PATTERN_ROWS, EXTERNAL_PATTERN_ROWS } from './pattern-rows.js';
import type { ExceptionRow, MessageRow } from './row.js';

export const ZOOKEEPER_3_9_ROWS: readonly MessageRow[] = [
  ...CURRENT_PATTERN_ROWS.messages,
  ...CLIENT_ROWS,
  ...AUTHENTICATION_ROWS,
  ...ELECTION_ROWS,
  ...REPLICATION_ROWS,
  ...STORAGE_ROWS,
  ...PROCESS_ROWS,
  ...MANAGEMENT_ROWS,
];

export const MESSAGE_ROWS: readonly MessageRow[] = [
  ...ZOOKEEPER_3_9_ROWS,
  ...EXTERNAL_PATTERN_ROWS.messages,
  ...OLDER_ROWS,
  ...NEWER_ROWS,
  ...LIBRARY_ROWS,
  ...LAUNCHER_ROWS,
  ...KEEPER_ROWS,
];

export const CURRENT_EXCEPTION_ROWS: readonly ExceptionRow[] = [
  ...CURRENT_PATTERN_ROWS.exceptions,
  ...SERVER_EXCEPTION_ROWS,
];

export const EXCEPTION_ROWS: readonly ExceptionRow[] = [
  ...CURRENT_EXCEPTION_ROWS,
  ...EXTERNAL_PATTERN_ROWS.exceptions,
  ...OLDER_EXCEPTION_ROWS,
  ...LIBRARY_EXCEPTION_ROWS,
  ...JAVA_EXCEPTION_ROWS,
  ...KEEPER_EXCEPTION_ROWS,
];
