/** Lists the sockets on which a container listens. */
import { docker } from './scenario.js';

const TABLES = ['tcp', 'tcp6', 'udp', 'udp6'].map((table) => `/proc/net/${table}`);
/** 0A is a listening TCP socket, and 07 an unconnected UDP socket. */
const LISTENER = /^\s*\d+: (\w+):(\w{4}) \w+:\w{4} (?:0A|07) /gm;
/** 127.0.0.11, where Docker answers DNS queries. */
const RESOLVER = '0B00007F';

/** Returns the sorted TCP and UDP ports on all addresses, including loopback. */
export async function listeningPorts(container: string): Promise<number[]> {
  const tables = await docker('exec', container, 'sh', '-c', `cat ${TABLES.join(' ')} 2>/dev/null; true`);
  return [...tables.matchAll(LISTENER)]
    .filter(([, address]) => address !== RESOLVER)
    .map(([, , port = '']) => Number.parseInt(port, 16))
    .sort((a, b) => a - b);
}
