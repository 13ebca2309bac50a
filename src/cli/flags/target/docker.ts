/** Flags that select ZooKeeper containers which zkd does not manage. */
import { string } from '@oclif/core/flags';
import { invalidValue } from '../../../errors.js';

const NAME = /^(?:\.|[a-z\d][\w.-]*)(?:\/[\w.-]*)?(?::[1-9]\d{0,4})?$/i;

const flag = (name: string, summary: string) =>
  string({
    async parse(input) {
      if (!NAME.test(input)) throw invalidValue(`--${name}`, input, 'PROJECT, PROJECT/SERVICE or CONTAINER');
      return input;
    },
    helpValue: 'NAME',
    summary,
    helpGroup: 'ZOOKEEPER',
  });

export const dockerFlag = {
  docker: flag('docker', 'Compose project ("." for this folder), PROJECT/SERVICE or container of a ZooKeeper.'),
};

export const otherSideDockerFlag = { 'to-docker': flag('to-docker', 'Like --docker, for the second ZooKeeper.') };
