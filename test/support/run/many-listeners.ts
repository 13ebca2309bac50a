/** As in src/main.ts: many parts of a command listen to the same signal, which is not a leak. */
import { setMaxListeners } from 'node:events';

setMaxListeners(0);
