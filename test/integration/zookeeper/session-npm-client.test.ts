/** test/soak/session-npm-client.test.ts runs the same contract with the older release. */
// @module-tag npm-client
import { describeRealSessions } from '../../support/clients/real-sessions.js';

const client = 'the client of the npm package';

describeRealSessions({ release: '3.9', size: 3, client });
// From the server id 128 on, session ids are negative as signed numbers.
describeRealSessions({ release: '3.9', size: 1, myId: 201, client });
