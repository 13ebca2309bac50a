// Reads what a writer prints, and prints the longest time without ACK after the first one, in milliseconds.
import { createInterface } from 'node:readline';

const ackTimes = [];
const otherLines = [];
for await (const line of createInterface({ input: process.stdin })) {
  if (line.startsWith('ACK')) ackTimes.push(performance.now());
  else otherLines.push(line);
}
if (ackTimes.length === 0) throw new Error(`no write was acknowledged\n${otherLines.join('\n')}`);
console.log(Math.max(...ackTimes.map((ackTime, at) => (ackTimes[at + 1] ?? performance.now()) - ackTime)));
