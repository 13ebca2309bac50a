/** `-e` with the variables that public compose files pass to the official, Bitnami and Confluent images. */
import { describe, expect, it } from 'vitest';
import type { Failure } from '../../../src/cli/failure.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand, type RunResult } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

const toFlags = (variables: readonly string[]): string[] => variables.flatMap((variable) => ['-e', variable]);
const plan = (args: readonly string[]): Promise<RunResult> =>
  runCommand('cluster:up', ['zk', '--dry-run', ...args], createWorld());

async function expectRejection(...variables: string[]): Promise<Failure> {
  const { exitCode, stdout } = await plan(['--json', ...toFlags(variables)]);
  expect(exitCode).toBe(2);
  return (JSON.parse(stdout) as { error: Failure }).error;
}

describe('cluster up -e', () => {
  it.each([
    'ALLOW_ANONYMOUS_LOGIN=yes',
    'JVMFLAGS=-Dzookeeper.forceSync=no',
    'KAFKA_OPTS=-Djava.security.auth.login.config=/etc/jaas.conf -Dzookeeper.authProvider.1=a.Provider',
    'ZOOKEEPER_LOG4J_ROOT_LOGLEVEL=WARN',
    'ZOOKEEPER_TICK_TIME=2000',
    'ZOO_4LW_COMMANDS_WHITELIST=mntr, conf, ruok',
    'ZOO_AUTOPURGE_INTERVAL=1',
    'ZOO_AUTOPURGE_PURGEINTERVAL=1',
    'ZOO_AUTOPURGE_SNAPRETAINCOUNT=3',
    'ZOO_CFG_EXTRA=metricsProvider.httpPort=7000 metricsProvider.exportJvmInfo=true',
    'ZOO_INIT_LIMIT=10',
    'ZOO_MAX_CLIENT_CNXNS=0',
    'ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL=1',
    'ZOOKEEPER_4LW_COMMANDS_WHITELIST=*',
    'ZOO_LISTEN_ALLIPS_ENABLED=yes',
    'ZOO_SNAPCOUNT=5',
    'ZOO_SYNC_LIMIT=5',
    'ZOO_TICK_TIME=500',
  ])('accepts %s', async (variable) => {
    expect(await plan(['-e', variable])).toMatchObject({ exitCode: 0 });
  });

  it.each([
    ['ZOO_MY_ID=1', 'Omit ZOO_MY_ID'],
    ['ZOO_SERVER_ID=1', 'Omit ZOO_SERVER_ID'],
    ['ZOO_SERVERS=server.1=a:2888:3888;2181', '--size'],
    ['ZOO_STANDALONE_ENABLED=false', '--growable'],
    ['ZOO_PORT=2181', '--client-port'],
    ['ZOOKEEPER_CLIENT_PORT=2181', '--client-port'],
    ['ZOO_CFG_EXTRA=clientPort=2181 peerPort=2888', 'Remove clientPort from ZOO_CFG_EXTRA: use --client-port'],
    ['ZOO_ADMINSERVER_ENABLED=true', '--admin-port'],
    ['ZOO_ENABLE_PROMETHEUS_METRICS=yes', '--set metricsProvider.className='],
    ['ZOO_PROMETHEUS_METRICS_PORT_NUMBER=9141', '--set metricsProvider.httpPort='],
    ['CONFLUENT_SUPPORT_METRICS_ENABLE=false', 'Omit'],
    ['ZOOKEEPER_TOOLS_LOG4J_LOGLEVEL=WARN', 'Omit'],
    ['ZOO_LOG_LEVEL=ERROR', '--log-level'],
    ['ZOO_TICK_TIME', 'ZOO_TICK_TIME=VALUE'],
    ['ZOO_ENABLE_AUTH=no', 'Omit'],
    ['ZOO_ENABLE_AUTH=yes', 'JAAS'],
    ['BITNAMI_DEBUG=true', 'Omit'],
    ['ZOOKEEPER_SERVERS=a:2888:3888', '--size'],
    ['ZOOKEEPER_ADMIN_SERVER_PORT=9090', '--admin-port'],
    ['ZOO_ENABLE_QUORUM_AUTH=1', 'JAAS'],
    ['ALLOW_ANONYMOUS_LOGIN=no', 'JAAS'],
    ['ZOOKEEPER_AUTH_PROVIDER_SASL=a.Provider', 'JAAS'],
    ['ZOO_TLS_CLIENT_ENABLE=true', '--secure'],
    ['ZOOKEEPER_SSL_CLIENT_AUTH=need', '--secure'],
    ['ZOOKEEPER_SECURE_CLIENT_PORT=2182', '--secure'],
  ])('rejects %s, and suggests "%s"', async (variable, expected) => {
    const { suggestions } = await expectRejection(variable);
    expect(suggestions).toEqual([expect.stringContaining(expected), 'zkd cluster up --help']);
  });

  it('reports all rejected variables at once, without their values', async () => {
    const names = ['ZOO_SERVER_USERS', 'ZOO_SERVER_PASSWORDS', 'ZOO_TICK_TIME', 'ZOO_CFG_EXTRA', 'JVMFLAGS', 'TZ'];
    const failure = await expectRejection('ZOO_INIT_LIMIT=5', ...names.map((name) => `${name}=hunter2`));
    expect(failure.message).toBe(`Unsupported variables: ${names.join(', ')}`);
    for (const name of names) expect(failure.suggestions.join()).toContain(name);
    expect(JSON.stringify(failure)).not.toContain('hunter2');
  });

  it('does not let a second variable with Java options drop the logins of the first', async () => {
    const { message, suggestions } = await expectRejection(
      'KAFKA_OPTS=-Djava.security.auth.login.config=/a',
      'JVMFLAGS=-Xmx1g',
    );
    expect(message).toContain('--java-options');
    expect(suggestions[0]).toMatch(/: JVMFLAGS, KAFKA_OPTS, SERVER_JVMFLAGS$/);
  });

  it('warns that four-letter words in Java options have no effect', async () => {
    const { exitCode, stderr } = await plan(['-e', 'KAFKA_OPTS=-Dzookeeper.4lw.commands.whitelist=isro']);
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('--set 4lw.commands.whitelist=')]);
  });
});
