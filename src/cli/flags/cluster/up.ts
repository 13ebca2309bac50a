/** The flags that `cluster up` and `cluster run` share. */
import { boolean, custom, string } from '@oclif/core/flags';
import type { UpRequest } from '../../../cluster/index.js';
import { ZkdError } from '../../../errors.js';
import { dryRunFlag, yesFlag } from '../common/confirm.js';
import { advanced } from '../common/help-group.js';
import { pullFlag } from '../common/pull.js';
import { verboseFlag } from '../common/verbose.js';
import { timeoutFlag, waitFlag } from '../common/wait.js';
import { rebuildFlag } from './member.js';
import { settingFlags } from './settings.js';

export const upFlags = {
  ...settingFlags(),
  file: string({
    char: 'f',
    env: 'ZKD_CLUSTER_FILE',
    helpValue: 'zkd.yaml|-',
    summary: 'Read settings from a file or stdin. Flags and variables override them.',
  }),
  ...dryRunFlag,
  ...yesFlag,
  ...timeoutFlag({ default: '60s' }),
  ...advanced({
    'zoo-cfg': string({
      helpValue: 'FILE',
      summary: 'Read the settings of an existing zoo.cfg as --set values, except those that zkd manages.',
    }),
    'allow-plain': boolean({
      summary: 'With --secure, keep accepting clients without TLS, so that you can migrate them one by one.',
    }),
    'rotate-keys': boolean({
      summary: "Replace the CA and the super user's password of a secure ensemble. Each member restarts twice.",
    }),
    ...pullFlag,
    ...waitFlag,
    'keep-on-failure': boolean({
      env: 'ZKD_KEEP_ON_FAILURE',
      summary: 'Keep what was created if the ensemble does not become ready.',
    }),
    'accept-data-loss': boolean({
      summary: 'Continue with the best data that is left, even if committed writes are lost. All sessions then end.',
    }),
    ...rebuildFlag,
    'replace-host': custom<NonNullable<UpRequest['replaceHost']>>({
      helpValue: 'OLD=NEW',
      summary: 'On a swarm, replace the member on a permanently lost host with a new member on another host.',
      exclusive: ['size', 'observers'],
      async parse(input) {
        const [, from, to] = /^([^=\s]+)=([^=\s]+)$/.exec(input) ?? [];
        if (from !== undefined && to !== undefined) return { from, to };
        const message = `Hosts ${JSON.stringify(input)} are not valid: use OLD=NEW, with host names from "docker node ls"`;
        throw new ZkdError('usage', message);
      },
    })(),
    ...verboseFlag,
  }),
};
