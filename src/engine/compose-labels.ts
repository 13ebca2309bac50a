/** The labels that docker compose puts on its containers, networks and volumes. */
import type { Labels } from './engine.js';

export const COMPOSE_LABEL = {
  project: 'com.docker.compose.project',
  service: 'com.docker.compose.service',
  number: 'com.docker.compose.container-number',
  hash: 'com.docker.compose.config-hash',
  network: 'com.docker.compose.network',
  volume: 'com.docker.compose.volume',
  files: 'com.docker.compose.project.config_files',
  workingFolder: 'com.docker.compose.project.working_dir',
  envFiles: 'com.docker.compose.project.environment_file',
} as const;

/** Returns whether `compose run` created the container, which then has a service's labels but runs another command. */
export const isOneOff = (labels: Labels): boolean => labels['com.docker.compose.oneoff']?.toLowerCase() === 'true';
