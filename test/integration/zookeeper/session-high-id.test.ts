/** From the server id 128 on, session ids are negative as signed numbers. */
import { describeRealSessions } from '../../support/clients/real-sessions.js';

describeRealSessions({ release: '3.9', size: 1, myId: 201, client: 'the client in ZooKeeper’s protocol' });
