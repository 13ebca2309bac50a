/** The flags of commands that run a user's command in a container. */
import { boolean, string } from '@oclif/core/flags';

export const execFlags = (defaultUser: string) => ({
  interactive: boolean({ char: 'i', env: 'ZKD_INTERACTIVE', summary: 'Forward stdin even if it is a terminal.' }),
  tty: boolean({
    char: 't',
    env: 'ZKD_TTY',
    allowNo: true,
    summary: 'Allocate a terminal. [default: if stdin and stdout are terminals]',
  }),
  user: string({
    char: 'u',
    helpValue: 'USER[:GROUP]',
    summary: `User to run as. [default: ${defaultUser}]`,
  }),
});
