/** The flags that select a compose project. They are passed on to docker compose, whose own variables also apply. */
import { string } from '@oclif/core/flags';
import type { InferredFlags } from '@oclif/core/interfaces';
import type { ComposeSelection } from '../../../services/compose/project/index.js';
import { advanced } from '../common/help-group.js';

const REPEATABLE = { multiple: true, multipleNonGreedy: true } as const;

export const projectFlags = {
  file: string({ ...REPEATABLE, char: 'f', helpValue: 'FILE', summary: 'Compose file. Can be repeated.' }),
  'project-name': string({ char: 'p', helpValue: 'NAME', summary: 'Name of the project.' }),
  ...advanced({
    profile: string({ ...REPEATABLE, helpValue: 'NAME', summary: 'Profile to enable. Can be repeated.' }),
    'env-file': string({ ...REPEATABLE, helpValue: 'FILE', summary: 'File with variables. Can be repeated.' }),
  }),
};

export const composeSelectionOf = (flags: Partial<InferredFlags<typeof projectFlags>>): ComposeSelection => ({
  files: flags.file ?? [],
  projectName: flags['project-name'],
  profiles: flags.profile ?? [],
  envFiles: flags['env-file'] ?? [],
});
