/** test/soak/session.test.ts runs the same contract with the older release. */
import { describeRealSessions } from '../../support/clients/real-sessions.js';

describeRealSessions({ release: '3.9', size: 3, client: 'the client in ZooKeeper’s protocol' });
