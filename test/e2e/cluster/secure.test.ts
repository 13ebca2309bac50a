// @module-tag curator
// @module-tag kazoo
import { isSoak } from '../../support/run/long-forms.js';
import { testSecuring } from '../../support/stories/secure-scenario.js';
import { IMAGE } from '../../support/story.js';

testSecuring(IMAGE, isSoak ? 3 : 1);
