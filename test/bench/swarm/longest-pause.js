// Reads what a writer prints, and prints the longest time without ACK after the first one, in milliseconds.
import { createInterface } from 'node:readline';

const moments = [];
const others = [];
for await (const line of createInterface({ input: process.stdin })) {
  if (line.startsWith('ACK')) moments.push(performance.now());
  else others.push(line);
}
if (moments.length === 0) throw new Error(`no write was acknowledged\n${others.join('\n')}`);
console.log(Math.max(...moments.map((moment, at) => (moments[at + 1] ?? performance.now()) - moment)));
