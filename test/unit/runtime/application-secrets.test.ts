import { describe, expect, it } from 'vitest';
import { listSecrets, redactOutput } from '../../../src/runtime/text/application-secrets.js';
import { isSecretSetting } from '../../../src/runtime/text/redact.js';

const redact = (text: string, env: Record<string, string>): string =>
  redactOutput(text, listSecrets({ image: 'postgres:17', env }));

describe('the output of an application', () => {
  it.each([
    'STRIPE_API_KEY=hunter2 next',
    'DB_PASS: hunter2',
    '{"accessKey": "hunter2 x"}',
    'X-Api-Key: hunter2',
    'Authorization: Basic hunter2',
    'token: Bearer hunter2',
    'cannot connect to app:hunter2@tcp(db:3306)/shop',
    '\x1b[3mpassword\x1b[0m\x1b[2m=\x1b[0mhunter2',
    'started with --db-password hunter2',
    'admin:hunter2x@10.0.0.5:5432',
    'cannot connect (admin:P@hunter2@10.0.0.5)',
    'dsn=admin:hunter2@[fd00::5]:5432',
    'admin:hunter2@DB01:5432',
    'Authorization: ghp_hunter2F was rejected',
    '{"Authorization":"hunter2-abc"}',
    'Authorization: hunter2abcdefghijklmnopqrstuvwxyz',
  ])('loses the secret of "%s" without any variable', (line) => {
    expect(redactOutput(line)).not.toContain('hunter2');
  });

  it.each([
    [{ DB_PASSWORD: 'hunter2' }, 'wrong: hunter2.', 'wrong: <redacted>.'],
    [{ DB_PASS: 'two words, one' }, 'DB_PASS=two words, one!', 'DB_PASS=<redacted>'],
    [{ DATABASE_URL: 'postgres://app:s3cr3t-pw@db/shop' }, 'login with s3cr3t-pw', 'login with <redacted>'],
    [{ REDIS_URL: 'redis://:s3cr3t-pw@cache' }, 'AUTH s3cr3t-pw', 'AUTH <redacted>'],
    [{ AMQP_URL: 'amqp://app:s3cr3t%40pw@queue' }, 'tried s3cr3t@pw', 'tried <redacted>'],
    [{ DSN: 'Server=db;Password=s3cr3t;' }, 'tried s3cr3t', 'tried <redacted>'],
    [
      { PASS: 'first', DB_PASS_1: 'second', MASTER_KEY: 'third' },
      'first second third',
      '<redacted> <redacted> <redacted>',
    ],
    [{ JAVA_OPTS: '-Xmx1g -Ddb.password=s3cr3t-pw' }, 'tried s3cr3t-pw', 'tried <redacted>'],
    [{ TLS_PRIVATE_KEY: 'first-line\nsecond-line' }, 'bad key: second-line', 'bad key: <redacted>'],
    [{ AUTH_TOKEN: 'a/b+c"defgh' }, 'GET /?t=a%2Fb%2Bc%22defgh, "a/b+c\\"defgh"', 'GET /?t=<redacted>, "<redacted>"'],
    [{ DB_PASS: '123456' }, 'tried 123456', 'tried <redacted>'],
    [{ MASTER_KEY: '/9j4AAQ/SkZJRg+A==' }, 'tried /9j4AAQ/SkZJRg+A==', 'tried <redacted>'],
    [{ MASTER_KEY: '/9j4AAQ/SkZJRgAB' }, 'tried /9j4AAQ/SkZJRgAB', 'tried <redacted>'],
    [{ MASTER_KEY: 'certs/tls.key' }, 'tried certs/tls.key', 'tried <redacted>'],
    [{ DB_PASS: '/hunter2.abc' }, 'tried /hunter2.abc', 'tried <redacted>'],
    [{ TOKEN_TTL: '3000-hunter2' }, 'tried 3000-hunter2', 'tried <redacted>'],
    [{ TOKEN_TTL_KEY: '123456' }, 'tried 123456', 'tried <redacted>'],
    [{ TOKEN_TTL: '3000', DB_PASS: '3000' }, 'tried 3000', 'tried <redacted>'],
    [{ A_TOKEN: 'abcdefgh', B_TOKEN: 'abcdefgh-ijkl' }, 'abcdefgh-ijkl', '<redacted>'],
  ])('loses the values of %o', (env, line, expected) => {
    expect(redact(line, env)).toBe(expected);
  });

  it.each([
    [{ MODE: 'production', PWD: '/srv/app' }, 'running in production from /srv/app'],
    [{ POSTGRES_PASSWORD: 'postgres' }, 'role "postgres" does not exist'],
    [{ KEYSTORE_PASSWORD: 'password' }, 'keystore password was incorrect'],
    [{ TOKEN_REQUIRED: 'true', DB_PASS: 'test' }, 'true for the latest release'],
    [{ DB_PASSWORD_FILE: '/run/secrets/db' }, 'cannot read /run/secrets/db'],
    [{ TLS_KEY: '/certs/tls.key', STORE_KEY_2: '/etc/app/store.p12' }, 'no /certs/tls.key or /etc/app/store.p12'],
    [{ ACCESS_TOKEN_TTL: '3000', SECRET_TIMEOUT: '12.5' }, 'listen EADDRINUSE :::3000 after 12.5 s'],
    [{}, 'cannot pull web:1.2@sha256:0123abcd or (web:1.2@sha512:0123abcd)'],
    [{}, 'ssh to deploy@10.0.0.5:22 through zk1:22,deploy@10.0.0.6:22 failed'],
    [{}, '{"time":"12:30:45","peer":"root@10.0.0.5:22"}'],
    [{}, 'Authorization: header is missing'],
    [{}, 'Authorization: java.lang.IllegalStateException'],
    [{}, 'authorization: /etc/app/v1/policy.yaml not found'],
    [{}, 'authorization: 2024-01-04T10:00:00Z denied'],
    [{}, 'Authorization: https://login1.example.com'],
    [{}, 'at java.base@17.0.9/java.lang.Thread.run(Thread.java:840) lock:java.lang.Object@1b6d3586'],
    [{}, 'write to bob@example.com, mailto:ann@163.com or (mailto:eve@example.com)'],
    [{}, 'Bearer token is missing for sasl:kafka@example.com in web:1@sha256:abc [main:QuorumPeer@12]'],
  ])('keeps what is no secret with %o', (env, line) => {
    expect(redact(line, env)).toBe(line);
  });
});

it.each(['my.api_key', 'db_pass'])('an ensemble still stores the setting %s in its labels', (key) => {
  expect(isSecretSetting(key, 'Bearer value')).toBe(false);
});

it('redacts a token without a scheme, and keeps the sentence around it', () => {
  expect(redactOutput('Authorization: ghp_16C7e42F was rejected')).toBe('Authorization: <redacted> was rejected');
});

it.each([
  ['ACCESS_TOKEN_TTL', '3000', true],
  ['TLS_KEY', '/certs/tls.key', false],
  ['HEADER', 'Authorization: ghp_16C7e42F', false],
])('the rules for output do not decide whether an ensemble conceals %s=%s', (name, value, isSecret) => {
  expect(isSecretSetting(name, value)).toBe(isSecret);
});
