/** The messages of the libraries that a server uses: Netty, Jetty, Prometheus, Jute and the loggers. */
import { inNewContainer } from '../../../../runtime/text/suggestion.js';
import type { ExceptionRow, MessageRow } from '../row.js';

/** The exceptions of code that uses the server while there is none. Before Java 14, they have no text. */
const NO_SERVER = [
  /^NullPointerException(?:: null)?$/,
  'Cannot invoke "org.apache.zookeeper.server.ZooKeeperServer.{}',
];

export const LIBRARY_ROWS: readonly MessageRow[] = [
  {
    family: 'network-interfaces',
    nature: 'harmless',
    messages: [
      'Failed to find a usable hardware address from the network interfaces; using random bytes: {}',
      'Failed to find the loopback interface',
    ],
    explanation: 'Netty found no hardware address, which it only uses to name connections',
  },
  {
    family: 'admin-server',
    nature: 'harmless',
    messages: [
      'o.e.j.s.ServletContextHandler@{} contextPath ends with /*',
      'Empty contextPath',
      'ServletContext@{} has uncovered http methods for path: {}',
      'ServletContext@{} has uncovered HTTP methods for the following paths: {}',
    ],
    explanation: 'Jetty reports details of how ZooKeeper sets up the AdminServer, as it does at every start',
  },
  {
    family: 'admin-request',
    nature: 'harmless',
    messages: ['Illegal character {} in state={}', 'badMessage: {}', 'bad HTTP parsed: {}'],
    explanation: 'the AdminServer received something that is not valid HTTP, as from a scanner',
  },
  {
    family: 'not-serving',
    nature: 'transient',
    // Jetty logs the path of a request that has failed.
    messages: ['/commands/monitor', '/commands/mntr'],
    exceptions: NO_SERVER,
    explanation:
      'the AdminServer could not report metrics because the server was not serving: it was starting, or had no quorum',
  },
  {
    family: 'not-serving',
    nature: 'transient',
    messages: [
      'An exception was thrown by org.apache.zookeeper.server.NettyServerCnxnFactory$CertificateVerifier.operationComplete()',
    ],
    exceptions: NO_SERVER,
    explanation: 'a TLS handshake ended while it was not serving: it was starting, or had no quorum',
  },
  {
    family: 'metrics',
    nature: 'symptom',
    messages: ['Prometheus metrics queue size exceeded the max...'],
    explanation:
      'the Prometheus provider dropped measurements because its queue was full, which affects only monitoring',
  },
  {
    family: 'logging',
    nature: 'cause',
    messages: [
      'log4j:WARN No appenders could be found for logger {}',
      'log4j:WARN Please initialize the log4j system properly.',
      'SLF4J: Failed to load class "org.slf4j.impl.StaticLoggerBinder".',
      'SLF4J: No SLF4J providers were found.',
    ],
    explanation: "its logging is not set up, so the log does not contain the server's own messages",
    fix: 'Put the jar of a logger, and the folder with logback.xml or log4j.properties, on the class path',
  },
  {
    family: 'logging',
    nature: 'cause',
    messages: ['log4j:ERROR setFile({}) call failed.'],
    explanation: 'it cannot write its log file',
    fix: inNewContainer('Set ZOO_LOG_DIR to a folder that the user of the server may write'),
  },
  {
    family: 'logging',
    nature: 'harmless',
    messages: ['SLF4J: Class path contains multiple SLF4J {}'],
    explanation: 'several loggers are on its class path, and it uses the first one',
  },
  {
    family: 'audit',
    nature: 'harmless',
    messages: ['session={}result=failure'],
    explanation: "the audit log records a client's operation that failed, such as the creation of a znode that exists",
  },
];

export const LIBRARY_EXCEPTION_ROWS: readonly ExceptionRow[] = [
  {
    family: 'packet-too-large',
    nature: 'cause',
    exceptions: ['Unreasonable length = {}'],
    explanation: 'a packet or a stored transaction is larger than jute.maxbuffer, or is damaged or in another protocol',
    fix: 'If the length is plausible, raise -Djute.maxbuffer above it on all servers. Otherwise look for a damaged file, or a program that connects to the wrong port',
  },
];
