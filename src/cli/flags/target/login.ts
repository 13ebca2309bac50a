/** Flags for the settings of Java clients, and for Kerberos. */
import { string } from '@oclif/core/flags';
import { invalidValue } from '../../../errors.js';

const GROUP = 'ZOOKEEPER';

const configFlag = (summary: string) => string({ helpValue: 'FILE', summary, helpGroup: GROUP });

const principalFlag = (name: string, summary: string) =>
  string({
    parse: async (input) => {
      if (/^[^\s/@]+(\/[^\s/@]+)*(@[^\s/@]+)?$/.test(input)) return input;
      throw invalidValue(`--${name}`, input, 'a Kerberos principal, such as zookeeper/zk1.example.com@EXAMPLE.COM');
    },
    helpValue: 'PRINCIPAL',
    summary,
    helpGroup: GROUP,
  });

export const clientConfigFlag = {
  'client-config': configFlag('Properties file of zkCli.sh or Kafka, with settings for TLS and SASL.'),
};

export const serverPrincipalFlag = {
  'server-principal': principalFlag(
    'server-principal',
    'Kerberos principal of the servers. zkd replaces %h with the host. [default: zookeeper/%h]',
  ),
};

export const otherSideLoginFlags = {
  'to-client-config': {
    ...configFlag('Like --client-config, for the second ZooKeeper.'),
    exclusive: ['to-plain'],
  },
  'to-server-principal': principalFlag('to-server-principal', 'Like --server-principal, for the second ZooKeeper.'),
};
