/** Paths on the machine that runs the tests. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CACHE, isRoot } from '../../../bin/lib/setup/machine.js';
import { DEFAULT_SOCKET } from '../../../src/engine/complete-url.js';
import { asShellWord } from '../../../src/runtime/text/encode-text.js';
import { selectEngineUrl } from './engine-url.js';

export { CACHE, DEFAULT_SOCKET, isRoot };

export const COMPOSE = join(CACHE, 'docker-compose/bin/docker-compose');
export const ACTIONLINT = join(CACHE, 'actionlint/bin/actionlint');
/** Solr's distribution, which includes the jars of a Kafka broker, and the JDK that runs both. */
export const SOLR_DISTRIBUTION = join(CACHE, 'solr/libexec/apache-solr');
export const SOLR_JDK = join(CACHE, 'solr/lib/jvm');

/** The socket of the machine's engine, even while a test uses another engine. */
export const ENGINE_SOCKET = selectEngineUrl().replace('unix://', '');

/** The shell command that starts the built zkd. */
export const ZKD = [process.execPath, fileURLToPath(new URL('../../../bin/run.js', import.meta.url))]
  .map(asShellWord)
  .join(' ');
