import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { createTargetWorld, ZK } from '../../support/worlds/target-world.js';

useFakeHostPorts();

describe('znode restore', () => {
  it('reads the files of the ensemble at the addresses, and works as its super user below the chroot', async () => {
    const { contact } = await createTargetWorld();
    const { stderr, opened } = await contact(`ZKD_CONNECT=${ZK}/app znode restore / --before 0x100000001 --dry-run`);
    expect(opened, stderr).toEqual(['zk/app as super']);
  });

  it('does not become the super user for addresses and other files', async () => {
    const { contact } = await createTargetWorld();
    const { opened } = await contact(`ZKD_CONNECT=${ZK} znode restore /old --from-dir data --dry-run`);
    expect(opened).toEqual(['zk']);
  });
});
