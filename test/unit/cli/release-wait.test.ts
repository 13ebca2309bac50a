import { once } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import { waitForRelease } from '../../../src/cli/base/release-wait.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime();

describe('the wait for a release', () => {
  it('ends with a warning after the time that it has announced', async () => {
    const output = { printInfo: vi.fn(), printWarning: vi.fn() };
    const startedAt = Date.now();
    await waitForRelease((signal) => once(signal, 'abort').then(() => false), output, undefined);
    expect(Date.now() - startedAt).toBe(8000);
    expect(output.printInfo).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('up to 8 s'));
    expect(output.printWarning).toHaveBeenCalledOnce();
  });
});
