/** Removes a compose project, with its balancers and its ensemble. */
export { planDown, type ProjectDownResult } from './down.js';
