import { buffer } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { withStallLimit } from '../../../src/backup/external/stall-limit.js';
import { sourceWith } from '../../support/data-files.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

it('reading a file fails if the server stops sending it', async () => {
  const source = withStallLimit({
    ...sourceWith({}),
    async *read() {
      yield Buffer.from('start');
      await new Promise(() => undefined);
    },
  });
  await expect(buffer(source.read('datalog', 'log.1'))).rejects.toMatchObject({ code: 'failure' });
});
