/** Flags that select a ZooKeeper on Kubernetes. */
import { string } from '@oclif/core/flags';
import {
  checkContainerName,
  checkContextName,
  checkPort,
  formatKubeAddress,
  parseKubeAddress,
} from '../../../servers/kubernetes/index.js';
import { checkPath } from '../../../zookeeper/index.js';

type Check = (text: string, flag: string) => string;

const checkAddress: Check = (text, flag) => formatKubeAddress(parseKubeAddress(text, flag));

const flag = (name: string, check: Check, helpValue: string, summary: string) =>
  string({ parse: async (input) => check(input, `--${name}`), helpValue, summary, helpGroup: 'ZOOKEEPER' });

export const kubeFlags = {
  kube: flag(
    'kube',
    checkAddress,
    'NAMESPACE[/NAME]',
    'StatefulSet or Service of a ZooKeeper on Kubernetes, which zkd reaches through your kubectl.',
  ),
  'kube-context': flag('kube-context', checkContextName, 'NAME', 'Context of kubectl. [default: the current one]'),
  'kube-container': flag(
    'kube-container',
    checkContainerName,
    'NAME',
    'Container that runs ZooKeeper in the pods. [default: detected]',
  ),
  'kube-port': flag(
    'kube-port',
    checkPort,
    'PORT',
    'Number or name of the client port in the pods. [default: detected]',
  ),
  chroot: flag('chroot', checkPath, 'PATH', 'Chroot of a ZooKeeper that --docker or --kube selects.'),
};

export const otherSideKubeFlags = {
  'to-kube': flag('to-kube', checkAddress, 'NAMESPACE[/NAME]', 'Like --kube, for the second ZooKeeper.'),
  'to-kube-context': flag(
    'to-kube-context',
    checkContextName,
    'NAME',
    'Like --kube-context, for the second ZooKeeper. [default: the current one]',
  ),
  'to-kube-container': flag(
    'to-kube-container',
    checkContainerName,
    'NAME',
    'Like --kube-container, for the second ZooKeeper.',
  ),
  'to-kube-port': flag('to-kube-port', checkPort, 'PORT', 'Like --kube-port, for the second ZooKeeper.'),
  'to-chroot': flag('to-chroot', checkPath, 'PATH', 'Like --chroot, for the second ZooKeeper.'),
};
