import { openEngine } from '../../../../src/engine/index.js';
import { describeServerAccessContract } from '../../../support/contracts/server-access-contract.js';
import { BUILT_IMAGE } from '../../../support/images.js';

describeServerAccessContract('DockerEngine', BUILT_IMAGE, () => openEngine());
