// A name server that answers only for one name, and is silent for all others.
// Arguments: that name, the file to which it appends each queried name, and the addresses on which it listens.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';

const [knownName, logFile, ...addresses] = process.argv.slice(2);
const HEADER_BYTES = 12;
const TYPE_A = 1;
/** A record with the address 192.0.2.88, for the name in the question. */
const RECORD = Buffer.from('c00c00010001000000000004c0000258', 'hex');

function readQuestion(query) {
  const labels = [];
  let offset = HEADER_BYTES;
  while (query[offset] > 0) {
    const end = offset + 1 + query[offset];
    labels.push(query.toString('latin1', offset + 1, end));
    offset = end;
  }
  const type = query.readUInt16BE(offset + 1);
  return { name: labels.join('.'), type, bytes: query.subarray(HEADER_BYTES, offset + 5) };
}

function respond(socket, query, { port, address }) {
  const { name, type, bytes } = readQuestion(query);
  appendFileSync(logFile, `${name}\n`);
  if (name !== knownName) return;
  const records = type === TYPE_A ? [RECORD] : [];
  const header = Buffer.from([query[0], query[1], 0x81, 0x80, 0, 1, 0, records.length, 0, 0, 0, 0]);
  socket.send(Buffer.concat([header, bytes, ...records]), port, address);
}

for (const address of addresses) {
  const socket = createSocket('udp4');
  socket.on('message', (query, peer) => respond(socket, query, peer));
  await once(socket.bind(53, address), 'listening');
}
console.log('listening');
