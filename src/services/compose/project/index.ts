/** Reads a compose project through docker compose, and finds its containers. */
export type { Compose, ComposeSelection } from './client.js';
export type { Dependency, ObservedProject, Project, ProjectService, ServiceMount } from './project.js';
