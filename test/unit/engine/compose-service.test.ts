import { describe, expect, it } from 'vitest';
import { COMPOSE_LABEL, composeCommand, composeServiceOf } from '../../../src/engine/index.js';

const LABELS = {
  [COMPOSE_LABEL.project]: 'shop',
  [COMPOSE_LABEL.service]: 'zk',
  [COMPOSE_LABEL.workingFolder]: '/srv',
};

function format(command: string, files: string, envFiles = ''): string {
  const found = composeServiceOf({ ...LABELS, [COMPOSE_LABEL.files]: files, [COMPOSE_LABEL.envFiles]: envFiles });
  return String(found && composeCommand(found, command, found.service));
}

describe('a command for a compose service', () => {
  it.each([
    ['/srv/a.yml,/srv/my b.yml', '', "-f /srv/a.yml -f '/srv/my b.yml' "],
    ['/etc/a.yml', '/etc/a.env', '-f /etc/a.yml --project-directory /srv --env-file /etc/a.env '],
    ['./docker-compose.yml', '', '-f /srv/docker-compose.yml '],
    ['/srv/a.yml,-', '', ''],
    ['/dev/fd/63', '', ''],
    ['', '', ''],
  ])('names the files "%s" if all of them can be read again', (files, envFiles, flags) => {
    expect(format('up', files, envFiles)).toBe(`docker compose -p shop ${flags}up zk`);
  });

  it('names only the project if that is enough', () => {
    expect(format('stop', '/srv/a.yml')).toBe('docker compose -p shop stop zk');
  });

  it('does not exist for other containers', () => {
    expect(composeServiceOf({})).toBeUndefined();
    expect(composeServiceOf({ ...LABELS, 'com.docker.compose.oneoff': 'True' })).toBeUndefined();
  });
});
