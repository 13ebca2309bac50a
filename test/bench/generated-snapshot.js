// Writes snapshots of any size without a server. All znodes are below /app, have 150 bytes, and are open to everybody.
import { appendFileSync, writeFileSync } from 'node:fs';
import { adler32 } from '../../dist/zookeeper/files/adler32.js';

const DATA = Buffer.alloc(150, 'x');
const FAN_OUT = 100;
const RECORDS_AT_ONCE = 10_000;
/** The id of the open ACL, and a stat of zeros. */
const RECORD_END = Buffer.concat([Buffer.alloc(8, 0xff), Buffer.alloc(60)]);
/** The magic number, the version, the database's id, no sessions and no ACLs. */
const HEADER = Buffer.from('5a4b534e00000002ffffffffffffffff0000000000000000', 'hex');

function withLength(content) {
  const bytes = Buffer.from(content);
  const length = Buffer.alloc(4);
  length.writeInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}

/** The names are not sorted, as in a server's snapshot. The factor is odd, so no two numbers get the same name. */
export const nameOf = (number) => `node-${(Math.imul(number, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0')}`;

/** Yields `count` paths below a parent, in a tree in which each znode has at most `fanOut` children. */
function* pathsBelow(parent, count, fanOut) {
  const children = Math.min(count, fanOut);
  const deeper = count - children;
  for (let index = 0; index < children; index += 1) {
    const path = `${parent}/${nameOf(index)}`;
    yield path;
    const share = Math.floor(deeper / children) + (index < deeper % children ? 1 : 0);
    if (share > 0) yield* pathsBelow(path, share, fanOut);
  }
}

/** Writes a snapshot with `count` znodes. `shape` is "tree", with up to 100 children per znode, or "siblings". */
export function writeSnapshot(file, shape, count) {
  const parts = [HEADER];
  let checksum = 1;
  const data = withLength(DATA);
  const add = (path) => parts.push(withLength(path), data, RECORD_END);
  const flush = () => {
    const bytes = Buffer.concat(parts.splice(0));
    checksum = adler32(bytes, 0, bytes.length, checksum);
    appendFileSync(file, bytes);
  };
  writeFileSync(file, '');
  for (const path of ['', '/zookeeper', '/zookeeper/config', '/app']) add(path);
  for (const path of pathsBelow('/app', count, shape === 'tree' ? FAN_OUT : Infinity)) {
    add(path);
    if (parts.length > RECORDS_AT_ONCE) flush();
  }
  parts.push(withLength('/'));
  flush();
  const seal = Buffer.alloc(8);
  seal.writeUInt32BE(checksum >>> 0, 4);
  appendFileSync(file, Buffer.concat([seal, withLength('/')]));
}
