/** Encodes and decodes the revision of a znode, so that it can be stored in a `Spool` (a disk-backed list). Pure. */
import type { PacketReader, PacketWriter } from '../../zookeeper/jute/index.js';
import type { Revision } from '../tree/revision.js';

export function writeRevision(writer: PacketWriter, revision: Revision | null): void {
  writer.bool(revision !== null);
  if (revision) writer.string(revision.czxid).int(revision.version).int(revision.aversion);
}

export function readRevision(reader: PacketReader): Revision | null {
  if (!reader.bool()) return null;
  return { czxid: reader.string(), version: reader.int(), aversion: reader.int() };
}
