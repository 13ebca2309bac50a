/** Selects the topology of an ensemble. */
import type { GivenSettings } from '../model/settings.js';
import { ONE_ENGINE } from './one-engine.js';
import { SWARM } from './swarm.js';
import type { Topology } from './topology.js';

export const topologyOf = (settings: Pick<GivenSettings, 'swarm'> | undefined): Topology =>
  settings?.swarm ? SWARM : ONE_ENGINE;
