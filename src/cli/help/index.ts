/** What `bin/lib/reference.js` needs to generate the reference in the manual. */
export { ADVANCED_GROUP } from '../flags/common/help-group.js';
export { createCatalogue } from './catalogue.js';
export { HELP_TOPICS } from './topics.js';
