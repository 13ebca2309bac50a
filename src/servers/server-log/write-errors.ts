/**
 * Recognises the lines with which a server reports that it could not write a file. Pure.
 *
 * Such an error can tear a record of the transaction log. The server rejoins its quorum and appends behind that record,
 * where no server can read, so its later writes are only in memory.
 */

const SYSTEM_ERROR =
  /No space left on device|Disk quota exceeded|File too large|Input\/output error|Read-only file system/;
/** These do not depend on the language of the system's messages. */
const SERVER_ERROR = /Severe unrecoverable error|Last transaction was partial/;

export const showsWriteError = (line: string): boolean => SYSTEM_ERROR.test(line) || SERVER_ERROR.test(line);
