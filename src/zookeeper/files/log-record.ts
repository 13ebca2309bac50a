/**
 * Describes a record of a transaction log. It has an Adler-32 checksum (8 bytes), the length of the transaction (4),
 * the transaction, and the letter B. A transaction starts with the session (8), the session's counter (4), the zxid
 * (8), the time (8) and the type (4). Pure.
 */
import { MIB } from '../../runtime/bytes.js';

export const RECORD_HEADER_BYTES = 12;
export const TRANSACTION_HEADER_BYTES = 32;
/** The offsets of the fields in a record. The first four bytes of the checksum are always zeros. */
export const CHECKSUM_OFFSET = 4;
export const LENGTH_OFFSET = 8;
export const ZXID_OFFSET = RECORD_HEADER_BYTES + 12;
export const TYPE_OFFSET = ZXID_OFFSET + 16;
export const END_OF_RECORD = 0x42;
/** An upper limit that is far above the size of any real transaction or znode. */
export const MAX_RECORD_BYTES = 256 * MIB;
