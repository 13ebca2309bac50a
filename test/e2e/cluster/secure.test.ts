// @module-tag curator
// @module-tag kazoo
import { isSoak } from '../../support/run/long-forms.js';
import { testSecuring } from '../../support/scenarios/secure.js';
import { IMAGE } from '../../support/scenario.js';

testSecuring(IMAGE, isSoak ? 3 : 1);
