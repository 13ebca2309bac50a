import { describe, expect, it } from 'vitest';
import {
  selectServers,
  type Candidate,
  type ServiceLaunch,
} from '../../../../../src/services/compose/zookeeper/recognize-services.js';

const service = (name: string, reference: string, launch: ServiceLaunch = {}, image?: Candidate['image']) => ({
  name,
  reference,
  launch,
  image,
});

const KAFKA = service('kafka', 'confluentinc/cp-kafka:7.4.0', { environment: { KAFKA_ZOOKEEPER_CONNECT: 'a:2181' } });

describe('the search for the ZooKeeper of a compose file', () => {
  it.each([
    ['an image that has not been pulled', service('a', 'confluentinc/cp-zookeeper:7.4.0')],
    ["the image's command", service('a', 'own', {}, { command: ['/entry.sh', 'zkServer.sh', 'start-foreground'] })],
    ["the service's command", service('a', 'strimzi/kafka', { command: ['bin/zookeeper-server-start.sh', 'z.cfg'] })],
    ['its image and client port', service('a', 'zookeeper', { command: ['/start.sh'], ports: [{ target: 2181 }] })],
    ['its name', service('zoo1', 'own')],
    ['the command of ClickHouse Keeper', service('a', 'own', { command: ['clickhouse-keeper'] })],
  ])('recognizes a server by %s', (_, server) => {
    expect(selectServers([KAFKA, server])).toEqual([server.name]);
  });

  it('takes no client for a server, even if it has the same image', () => {
    const client = service('init', 'zookeeper:3.9', { command: ['zkCli.sh', 'create', '/a'] });
    expect(selectServers([KAFKA, client, service('zk-ui', 'elkozmon/zoonavigator')])).toEqual([]);
  });

  it('takes no service for a server only because it has the client port', () => {
    expect(selectServers([KAFKA, service('proxy', 'haproxy', { expose: ['2181'] })])).toEqual([]);
  });

  it('leaves out a proxy, but not a listed member with its own start script', () => {
    const environment = { ZOO_SERVERS: 'server.1=a:2888:3888;2181 server.2=b:2888:3888;2181' };
    const proxy = service('proxy', 'haproxy', { expose: ['2181'] });
    const scripted = service('b', 'zookeeper', { command: ['/start.sh'] });
    expect(selectServers([service('a', 'zookeeper', { environment }), scripted, proxy])).toEqual(['a', 'b']);
  });
});
