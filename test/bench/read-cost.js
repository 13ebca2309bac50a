// Reads a znode 20,000 times with 64 requests in flight, and prints the CPU time per read in microseconds.
import { openSession, parseConnectString } from '../../dist/zookeeper/index.js';

const READS = 20_000;
const [, , hosts, path] = process.argv;
const session = await openSession({ servers: parseConnectString(hosts).servers });
const read = async (count) => {
  for (let index = 0; index < count; index += 1) await session.get(path);
};
const readAll = (count) => Promise.all(Array.from({ length: 64 }, () => read(count / 64)));
await readAll(READS / 10);
const before = process.cpuUsage();
await readAll(READS);
const { user, system } = process.cpuUsage(before);
console.log((user + system) / READS);
await session.close();
