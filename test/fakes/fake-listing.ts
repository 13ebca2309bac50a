/** Simulates the script with which zkd looks for deleted files in a running member. */
import { PROGRESS_FILE } from '../../src/cluster/model/names.js';
import type { FakeEngine } from './fake-engine.js';
import { isListing } from './intercepted-engine.js';

/** Lets the members print a line when they start, and list an intact snapshot, an intact log, and their records. */
export function simulateListings(engine: FakeEngine): void {
  const { onExec, onStart } = engine;
  engine.onStart = (container) => {
    engine.log(container.id, 'Using config: /conf/zoo.cfg');
    return onStart?.(container);
  };
  engine.onExec = (container, options) => {
    if (!isListing('exec', [container.id, options])) return onExec?.(container, options) ?? {};
    const seconds = Math.floor(Date.now() / 1000);
    const progress = container.files.get(PROGRESS_FILE)?.content?.toString() ?? '';
    return {
      stdout: Buffer.from(`process a\ntime ${seconds}\nfile snapshot.0\nfile log.100000001\nprogress ${progress}`),
    };
  };
}
