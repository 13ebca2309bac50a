/** Selects the topology of an ensemble. */
import type { ExplicitSettings } from '../model/settings.js';
import { ONE_ENGINE } from './one-engine.js';
import { SWARM } from './swarm.js';
import type { Topology } from './topology.js';

export const topologyOf = (settings: Pick<ExplicitSettings, 'swarm'> | undefined): Topology =>
  settings?.swarm ? SWARM : ONE_ENGINE;
