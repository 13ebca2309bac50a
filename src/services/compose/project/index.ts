/** Reads a compose project through docker compose, and finds its containers. */
export type { Compose, ComposeSelection } from './client.js';
export type { Dependency, ObservedProject, Project, ProjectService, ServiceMount } from './project.js';
export { findResourceDrift, rejectResourceDrift } from './drift.js';
export { observeProject } from './observe.js';
export { openCompose } from './open-compose.js';
export { findOutdatedReason } from './outdated.js';
export { readProject } from './read-project.js';
export { parseGoDuration } from './go-duration.js';
