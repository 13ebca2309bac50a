import { expect, it } from 'vitest';
import { concealReleasedSecrets, concealStoredSecrets } from '../../../../src/cluster/model/private-values.js';

it('a value that an earlier release has stored under a key such as api.key stays as it is', () => {
  const settings = { set: { 'api.key': 'hunter2' }, javaOptions: '-Ddb.pw=hunter3' };
  expect(concealReleasedSecrets(settings, 'zk').settings).toEqual(settings);
  expect(JSON.stringify(concealStoredSecrets(settings, 'zk').settings)).not.toContain('hunter');
});
