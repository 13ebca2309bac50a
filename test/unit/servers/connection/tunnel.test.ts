import { describe, expect, it } from 'vitest';
import { explainCommandExit } from '../../../../src/servers/connection/tunnel/failures.js';
import {
  expandCommand,
  isPlainHost,
  parseCommandRoute,
  parseSshRoute,
} from '../../../../src/servers/connection/tunnel/route.js';
import { hasReason } from '../../../../src/errors.js';

const route = parseCommandRoute('nc %h %p', '--via-command');

describe('an ssh URL', () => {
  it.each([
    ['ssh://bastion', { host: 'bastion' }],
    ['ssh://ann@corp@bastion.example:2222/', { user: 'ann@corp', host: 'bastion.example', port: 2222 }],
    ['ssh://[::1]:22', { host: '::1', port: 22 }],
  ])('%s is read', (text, parts) => {
    expect(parseSshRoute(text, '--via')).toEqual({ kind: 'ssh', text, ...parts });
  });

  it.each(['bastion', 'ssh://', 'ssh://-v', 'ssh://-l@a', 'ssh://a b', 'ssh://a;b', 'ssh://a:0', 'ssh://a/path'])(
    '%s is rejected',
    (text) => expect(() => parseSshRoute(text, '--via')).toThrow('ssh://[USER@]HOST[:PORT]'),
  );

  it('with a password is rejected without showing it', () => {
    expect(() => parseSshRoute('ssh://ann:secret@bastion', '--via')).toThrow('"ssh://ann:...@bastion"');
  });
});

describe('a tunnel command', () => {
  it('gets the host and the port, and a percent sign for %%', () => {
    const command = parseCommandRoute('relay %%h %h:%p', '--via-command');
    expect(expandCommand(command.text, { host: 'fe80::1%p0', port: 2181 })).toBe('relay %h fe80::1%p0:2181');
  });

  it.each(['nc localhost %p', 'nc %h 2181', 'nc %%h %p', 'nc %h %p %r', 'nc %h %p %'])('%s is rejected', (text) => {
    expect(() => parseCommandRoute(text, '--via-command')).toThrow('--via-command');
  });

  it.each(['-v', 'a;b', '$(a)', '`a`', "a'b", 'a b', 'a\n', 'a*', ''])('never gets the host %j', (host) => {
    expect(isPlainHost(host)).toBe(false);
  });
});

describe('the exit of a tunnel command', () => {
  const explain = (status: number | null, stderr: string, hasResponded = false) =>
    explainCommandExit(route, { status, stderr, hasResponded });

  it.each([
    ['nc: connect to zk (10.0.0.1) port 2181 (tcp) failed: Connection refused', 'ECONNREFUSED'],
    ['Ncat: Connection refused.\ncommand terminated with exit code 1', 'ECONNREFUSED'],
    ['nc: getaddrinfo for host "zk" port 2181: Name or service not known', 'ENOTFOUND'],
    ['', undefined],
  ])('with %j is a failure of the server', (stderr, code) => {
    const error = explain(1, stderr) as NodeJS.ErrnoException;
    expect(error).toBeInstanceOf(Error);
    expect(error.code).toBe(code);
  });

  it.each([
    'Unable to connect to the server: dial tcp 127.0.0.1:6443: connect: connection refused',
    'ssh: connect to host bastion port 22: Connection refused',
    'nc: invalid option -- N',
  ])('with %j is a failure of the tunnel', (stderr) => {
    const error = explain(1, `a warning\n${stderr}\n`);
    expect(hasReason(error, 'tunnel-failed')).toBe(true);
    expect(error?.message).toContain(stderr);
  });

  it('in the middle of a response is a failure of the tunnel', () => {
    expect(hasReason(explain(137, '', true), 'tunnel-failed')).toBe(true);
  });
});
