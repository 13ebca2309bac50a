import { describe, expect, it } from 'vitest';
import { sshLoginArgs, summarizeSshError } from '../../../src/runtime/process/ssh.js';

describe('the error output of ssh', () => {
  it('about a host key is one line', () => {
    const box = '@'.repeat(59);
    const changed = `${box}\r\n@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\r\n${box}\r\nIT IS POSSIBLE...\r\nHost key verification failed.\r\n`;
    expect(summarizeSshError(changed)).toBe('its host key has changed: this may be a different machine');
    expect(summarizeSshError('Host key verification failed.\r\n')).toBe('its host key is unknown');
    const strict =
      'No ED25519 host key is known for far and you have requested strict checking.\r\nHost key verification failed.\r\n';
    expect(summarizeSshError(strict)).toBe('its host key is unknown');
  });

  it('about anything else is kept, without the informational lines', () => {
    const words =
      "Warning: Permanently added 'far' (ED25519) to the list of known hosts.\r\nann@far: Permission denied (publickey).\r\n";
    expect(summarizeSshError(words)).toBe('ann@far: Permission denied (publickey).');
    expect(summarizeSshError('bash: line 1: docker: command not found\n')).toBe(
      'bash: line 1: docker: command not found',
    );
    expect(summarizeSshError('\n')).toBe('');
  });
});

it('the login arguments name the user, port and host, and end the options', () => {
  expect(sshLoginArgs({ host: 'far' })).toEqual(['--', 'far']);
  expect(sshLoginArgs({ host: 'far', port: 2222, user: 'ann' })).toEqual(['-l', 'ann', '-p', '2222', '--', 'far']);
});
