import { openEngine } from '../../../../src/engine/index.js';
import { describeContainerAccessContract } from '../../../support/contracts/container-access-contract.js';
import { BUILT_IMAGE } from '../../../support/images.js';

describeContainerAccessContract('DockerEngine', {
  image: BUILT_IMAGE,
  openEngine,
  async appendToLog(engine, id, lines) {
    await engine.exec(id, { command: ['sh', '-c', 'cat >/proc/1/fd/1'], stdin: `${lines.join('\n')}\n` });
  },
});
