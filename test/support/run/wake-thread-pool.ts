/**
 * Sends a request to Node's thread pool at regular intervals. In rare cases, glibc 2.27 to 2.40 fails to wake a waiting
 * thread (https://sourceware.org/bugzilla/show_bug.cgi?id=25847). A file operation then stays in the queue until the
 * next request arrives, so a test that waits for nothing else would time out.
 */
import { access } from 'node:fs/promises';
import { afterAll } from 'vitest';

/** This is shorter than the time for which the clock of `useQuickTime()` waits for a file operation. */
const INTERVAL_MS = 500;

const timer = setInterval(() => void access('/'), INTERVAL_MS).unref();
afterAll(() => clearInterval(timer));
