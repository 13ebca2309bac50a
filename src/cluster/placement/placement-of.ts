/** Selects the placement for an ensemble. No other code decides between one engine and a swarm. */
import type { Engine } from '../../engine/index.js';
import type { ExplicitSettings } from '../model/settings.js';
import { createOneEnginePlacement } from './one-engine.js';
import type { Placement } from './placement.js';
import { createSwarmPlacement } from './swarm.js';

export const placementOf = (engine: Engine, settings: Pick<ExplicitSettings, 'swarm'> | undefined): Placement =>
  settings?.swarm ? createSwarmPlacement(engine) : createOneEnginePlacement(engine);
