/** ZooKeeper's binary encoding, for a server's files. It is separate from `../index.ts`, which every command loads. */
export { permissionBits, toAcl } from '../acl.js';
export type { RawAclEntry } from '../client.js';
export { PacketWriter } from '../protocol/jute.js';
export { OP } from '../protocol/operations.js';
export { PacketSplitter, PacketReader } from '../protocol/packet-reader.js';
