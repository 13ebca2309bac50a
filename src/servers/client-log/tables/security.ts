/** The messages about failed TLS and SASL. The more specific rows come first. */
import type { TableRow } from './row.js';

export const TLS_ROWS: readonly TableRow[] = [
  {
    family: 'key-store',
    nature: 'cause',
    messages: ['Failed to create KeyManager', 'Failed to create TrustManager', 'X509Exception$'],
    explanation: 'the client cannot load its key store or trust store',
    fix: 'Check the location, password and type in zookeeper.ssl.keyStore.* and zookeeper.ssl.trustStore.*',
  },
  {
    family: 'tls-expired',
    nature: 'cause',
    errors: ['CertificateExpiredException', 'certificate_expired', 'certificate has expired', 'certificate expired'],
    explanation: 'the TLS handshake failed, because a certificate has expired',
    fix: "Renew the client's certificate if it has received an alert, and otherwise the server's",
  },
  {
    family: 'tls-host-name',
    nature: 'cause',
    errors: [
      'Failed to verify both host address and host name',
      'Failed to verify host',
      'No subject alternative ',
      'No name matching {} found',
      'Hostname mismatch',
    ],
    explanation: "the server's certificate is not valid for the name or address that the client uses",
    fix: "Connect by a name that is in the certificate, or add that name to the certificate's subject alternative names",
  },
  {
    family: 'tls-untrusted',
    nature: 'cause',
    errors: ['PKIX path', 'CERTIFICATE_VERIFY_FAILED', 'No trusted certificate found', 'trustAnchors parameter'],
    explanation: "the client does not trust the server's certificate",
    fix: "Add the CA of the servers to the client's trust store",
  },
  {
    family: 'tls-rejected',
    nature: 'cause',
    errors: [
      'fatal alert: bad_certificate',
      'fatal alert: certificate_',
      'fatal alert: unknown_ca',
      'ALERT_BAD_CERTIFICATE',
      'ALERT_CERTIFICATE_',
      'ALERT_UNKNOWN_CA',
    ],
    explanation: "the server rejects the client's certificate, or the client has none",
    fix: "Give the client a key store with a certificate from a CA in the servers' ssl.trustStore",
  },
  {
    family: 'plain-port',
    nature: 'cause',
    errors: ['NotSslRecordException', 'WRONG_VERSION_NUMBER'],
    explanation: 'the client uses TLS on a port without TLS',
    fix: "Connect to the servers' secureClientPort",
  },
  {
    family: 'tls-handshake',
    nature: 'cause',
    errors: ['SSLHandshakeException', 'SslHandshakeTimeoutException', '[SSL: '],
    explanation: 'the TLS handshake failed',
    fix: 'Check that the client uses the secureClientPort, and shares a TLS version and a cipher suite with the server',
  },
];

export const JAAS_SECTION: TableRow = {
  family: 'jaas-section',
  nature: 'symptom',
  errors: ['No JAAS configuration section named', 'JAAS configuration section {} could not be found'],
  explanation:
    'the JAAS file has no section for ZooKeeper, so the client reports a failed authentication and continues without SASL',
  fix: 'Add the section "Client" if the servers require SASL. Otherwise start the client with -Dzookeeper.sasl.client=false',
};

export const SASL_ROWS: readonly TableRow[] = [
  JAAS_SECTION,
  {
    family: 'sasl-fips',
    nature: 'cause',
    messages: ['Client will not use DIGEST-MD5 as SASL mechanism, because FIPS mode is enabled'],
    explanation: 'the FIPS mode of the client does not allow SASL with DIGEST-MD5',
    fix: 'Use Kerberos or TLS certificates, or start the client with -Dzookeeper.fips-mode=false',
  },
  {
    family: 'kerberos-principal',
    nature: 'cause',
    errors: ['Server not found in Kerberos database', 'UNKNOWN_SERVER'],
    explanation: 'Kerberos does not know the principal that the client expects for the server',
    fix: 'Connect by the host name in the server\'s principal, and set zookeeper.sasl.client.username if its service is not "zookeeper"',
  },
  {
    family: 'kerberos-clock',
    nature: 'cause',
    errors: ['Clock skew too great', 'may indicate a clock skew problem', 'Check clock sync between this host and KDC'],
    explanation: 'the clocks of the client and the Kerberos server differ too much',
    fix: 'Synchronise the clocks',
  },
  {
    family: 'kerberos-ticket',
    nature: 'cause',
    errors: [
      'No valid credentials provided',
      'is being asked for a password',
      'Unable to obtain password from user',
      'No password provided',
      'Could not renew TGT',
      'Could not refresh TGT',
      'Failed to refresh TGT',
      'The TGT cannot be renewed',
      'No TGT found',
      'KrbException',
    ],
    explanation: 'the client has no valid Kerberos ticket',
    fix: "Check the keytab, the principal and krb5.conf with kinit, as the application's user",
  },
  {
    family: 'jaas-login',
    nature: 'cause',
    errors: ['LoginException', 'Exception while trying to create SASL client', 'saslClient failed to initialize'],
    explanation: 'the client cannot log in with its JAAS configuration',
    fix: 'Check the file in java.security.auth.login.config, and its section "Client"',
  },
  {
    family: 'auth-required',
    nature: 'cause',
    messages: ['Session closed because client failed to authenticate', 'SessionClosedRequireSaslError'],
    explanation: 'the server closes the session, because it requires authentication and the client has not passed it',
    fix: "Configure credentials in the client for a scheme that the servers' enforce.auth.schemes allows",
  },
  {
    family: 'auth-failed',
    nature: 'cause',
    messages: [
      'SASL authentication failed using login context',
      'SASL authentication with Zookeeper Quorum member failed',
      'KeeperErrorCode = AuthFailed',
      'state:AuthFailed',
      'state changed (AuthFailed)',
      'ZkAuthFailedException',
      'ZooKeeperClientAuthFailedException',
      'kazoo.exceptions.AuthFailedError',
      'kazoo.exceptions.SASLException',
      'AUTH_FAILED closing',
      'state: AUTH_FAILED',
    ],
    errors: ['Authentication failed', 'Auth failed', 'SaslException'],
    explanation:
      'authentication failed: the user or password is wrong, or the server does not have that scheme or SASL',
    fix: "Compare the client's scheme and credentials with the servers' authProvider settings and JAAS file",
  },
];
