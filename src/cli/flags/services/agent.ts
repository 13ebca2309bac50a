/** The flag of the commands that start an agent if a managed ensemble has none. */
import { boolean } from '@oclif/core/flags';
import { advanced } from '../common/help-group.js';

export const noAgentFlag = advanced({
  'no-agent': boolean({ summary: 'Do not start an agent in the background if the ensemble has none.' }),
});
