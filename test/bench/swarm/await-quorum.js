// await-quorum.js HOST...: exits when the servers on all these hosts report a mode.
import { allAnswer } from '../bare-engine.js';

const servers = process.argv.slice(2).map((host) => ({ host, port: 2181 }));
await allAnswer(servers, 'the services of the stack');
