// Ends when all servers say that they lead or follow: await-quorum.js HOST...
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const serves = (host) =>
  new Promise((resolve) => {
    let text = '';
    // A published port can accept a connection that no server ever answers.
    const socket = connect({ host, port: 2181, timeout: 1000 }, () => socket.write('srvr'));
    socket.on('data', (data) => (text += data));
    socket.on('timeout', () => socket.destroy()).on('error', () => undefined);
    socket.on('close', () => resolve(/Mode: (leader|follower)/.test(text)));
  });

while (!(await Promise.all(process.argv.slice(2).map(serves))).every(Boolean)) await sleep(40);
