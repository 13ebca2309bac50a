/** From the server id 128 on, session ids are negative as signed numbers. */
import { describeRealSessions } from '../../support/clients/real-sessions.js';

const clients = ['the client in ZooKeeper’s protocol', 'the client of the npm package'] as const;

describeRealSessions({ release: '3.9', size: 1, myId: 201, clients });
