// @module-tag npm-client
import { describeRealSessions } from '../support/clients/real-sessions.js';

// This runs the session contract with the older release. The integration test runs it with the newer one.
describeRealSessions({ release: '3.8', size: 1, client: 'the client of the npm package' });
