import { expect, it } from 'vitest';
import { detectRemoteWork } from '../../../src/runtime/process/remote-work.js';

it.each([
  ['ssh db1 ./migrate', 'on the other machine'],
  ['/usr/bin/ssh -i key -oStrictHostKeyChecking=no db1 ./migrate', 'on the other machine'],
  ['ssh -tt db1 ./migrate', undefined],
  ['ssh -vt db1 ./migrate', undefined],
  ['ssh -N -L 80:web:80 db1', undefined],
  ['docker run --rm migrate', 'in the container'],
  ['kubectl exec web-0 -- ./migrate', 'in the container'],
  ['docker build .', undefined],
  ['./ssh-less', undefined],
  ['', undefined],
])('the work of "%s" is done %s', (command, where) => {
  expect(detectRemoteWork(command.split(' '))?.where).toBe(where);
});
