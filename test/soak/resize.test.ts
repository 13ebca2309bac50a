/** An ensemble of an earlier release of ZooKeeper grows and shrinks. */
import { IMAGE_3_8 } from '../support/images.js';
import { testResizing } from '../support/scenarios/resize.js';

testResizing(IMAGE_3_8, 5);
