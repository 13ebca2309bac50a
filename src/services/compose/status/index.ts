/** Checks the services of a compose project, and compares the project with its file. */
export type { ProjectDifference } from './compare-services.js';
export { startWithProject } from './remedies.js';
export { readProjectStatus, type ServingZooKeeper } from './read-status.js';
