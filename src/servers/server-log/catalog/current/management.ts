/** The messages about the AdminServer, JMX, metrics and the audit log. */
import { CLOSED_CONNECTION, NO_EXCEPTION, type MessageRow } from '../row.js';

export const MANAGEMENT_ROWS: readonly MessageRow[] = [
  {
    family: 'admin-server',
    nature: 'symptom',
    messages: [
      'Unable to start AdminServer, exiting abnormally',
      'Problem starting AdminServer',
      'Unable to start JettyAdminServer',
      'Problem stopping AdminServer',
    ],
    explanation: 'its AdminServer could not start or stop',
  },
  {
    family: 'admin-server',
    nature: 'harmless',
    messages: ['Unable to load jetty, not starting JettyAdminServer'],
    exceptions: [NO_EXCEPTION, 'NoClassDefFoundError', 'ClassNotFoundException'],
    explanation: 'it runs without the AdminServer, because Jetty is not on its class path. Clients do not need it',
  },
  {
    family: 'admin-request',
    nature: 'harmless',
    messages: [
      'Unknown command',
      'InputStream from restore request is null',
      'Restore request was rate limited',
      'Snapshot request was rate limited',
    ],
    explanation: 'the AdminServer rejected an invalid or too frequent request, which affects only its sender',
  },
  {
    family: 'admin-request',
    nature: 'harmless',
    messages: [
      'Auth info is missing for command',
      'Invalid auth info length',
      'Auth Id list is empty',
      'Auth provider not found for schema',
    ],
    explanation: 'the AdminServer rejected a request without valid credentials, which affects only its sender',
  },
  {
    family: 'admin-request',
    nature: 'harmless',
    messages: ['Exception writing command response as JSON to {}', 'Exception streaming out data to {}'],
    exceptions: ['EofException', ...CLOSED_CONNECTION],
    explanation: 'the sender of a request to the AdminServer disconnected before it had the response',
  },
  {
    family: 'not-serving',
    nature: 'transient',
    messages: ['This ZooKeeper instance is not currently serving requests for command'],
    explanation:
      'the AdminServer rejected a command because the server was not serving: it was starting, or had no quorum',
  },
  {
    family: 'admin-request',
    nature: 'cause',
    messages: [
      'Restore command is disabled',
      'Snapshot command is disabled',
      'Restore command requires serializeLastProcessedZxidEnable flag is set to true',
      'Snapshot command requires serializeLastProcessedZxidEnable flag is set to true',
    ],
    explanation: 'the AdminServer rejected a snapshot or restore, because that command is disabled',
    fix: 'Use "zkd cluster backup" instead. To allow the command, set admin.snapshot.enabled or admin.restore.enabled to true, and leave serializeLastProcessedZxid.enabled on; --admin-port does not permit that',
  },
  {
    family: 'admin-request',
    nature: 'symptom',
    messages: [
      'Error occurred during auth for command',
      'Caught runtime exception from AuthenticationProvider',
      'Exception occurred when restore snapshot via the restore command',
      'Exception occurred when taking the snapshot via the snapshot admin command',
      'Snapshot file {} is empty',
      'Exception writing command response to JSON:',
    ],
    explanation: 'a command of the AdminServer failed',
  },
  {
    family: 'admin-server',
    nature: 'harmless',
    messages: ['Re-registering command {} (primary name = {})'],
    explanation: 'a command of the AdminServer replaced another one of the same name',
  },
  {
    family: 'jmx',
    nature: 'harmless',
    messages: [
      'Failed to register with JMX',
      'Failed to unregister with JMX',
      'Failed to register MBean {}',
      'Could not register connection',
      'Error during unregister of [{}]',
      'Unexpected exception during unregister of [{}]. It should be reviewed and fixed.',
      'Invalid name "{}" for class {}',
    ],
    exceptions: [
      NO_EXCEPTION,
      'InstanceAlreadyExistsException',
      'InstanceNotFoundException',
      'MalformedObjectNameException',
    ],
    explanation: 'it could not add or remove a JMX bean, which affects only monitoring over JMX',
  },
  {
    family: 'jmx',
    nature: 'harmless',
    messages: ['Unable to register log4j JMX control', 'Problems while registering log4j 1.2 jmx beans!'],
    exceptions: [NO_EXCEPTION, 'JMException', 'ClassNotFoundException', 'InstanceAlreadyExistsException'],
    explanation: 'it could not publish the settings of log4j over JMX, which affects only that feature',
  },
  {
    family: 'metrics',
    nature: 'cause',
    messages: ['Cannot boot MetricsProvider {}'],
    explanation: 'its metrics provider does not start',
    fix: 'Check metricsProvider.className, that its jar is on the class path, and that metricsProvider.httpPort is free',
  },
  {
    family: 'metrics',
    nature: 'symptom',
    messages: [
      'Error while stopping metrics',
      'Not able to load class or method for com.sun.managment.UnixOperatingSystemMXBean.',
      'Not able to get the number of open file descriptors',
      'Not able to get the max number of file descriptors',
      'We should not handle {}',
      'Failed to insert the new request path stats for {}',
      'Failed to insert the new request path stats for {} with exception {}',
    ],
    explanation: 'it could not collect a metric or stop its metrics provider, which affects only monitoring',
  },
  {
    family: 'audit',
    nature: 'symptom',
    messages: ['Failed to audit log request {}'],
    explanation: 'it could not write a request to the audit log',
  },
];
