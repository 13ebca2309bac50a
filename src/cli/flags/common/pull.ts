/** The flag that decides when an image is pulled. */
import { option } from '@oclif/core/flags';

export const pullFlag = {
  pull: option({
    options: ['missing', 'always', 'never'] as const,
    env: 'ZKD_PULL',
    default: 'missing',
    summary: 'When to pull the image.',
  })(),
};
